/** The services of a gRPC server, from `.proto` files or by reflection. This module is loaded on demand. */
import { existsSync } from 'node:fs';
import type { ClientHttp2Session } from 'node:http2';
import { basename, dirname, join } from 'node:path';
import protobuf, { type Field, type Method, type NamespaceBase, type Root, type Type } from 'protobufjs';
import descriptor from 'protobufjs/ext/descriptor/index.js';
import { SpecError } from '../../../../harness/diagnostics/bad-input.ts';
import { isRecord } from '../../../../harness/diagnostics/definition-checks.ts';
import { unknownName } from '../../../../harness/diagnostics/did-you-mean.ts';
import { readText } from '../../../../harness/support/yaml-file.ts';
import { callGrpc, grpcCodes } from './grpc-call.ts';

export interface GrpcMethod {
  readonly path: string;
  /** Throws a SpecError for an unknown field. A field of bytes is given as text. */
  encode(request: unknown): Uint8Array;
  /** Returns JSON, with bytes in Base64. */
  decode(response: Uint8Array): string;
}

export class GrpcSchema {
  readonly #methods: ReadonlyMap<string, Method>;

  private constructor(root: Root) {
    this.#methods = new Map(methodsIn(root).map((each) => [`${each.parent!.fullName.slice(1)}/${each.name}`, each]));
  }

  /** Skips imports that it cannot find, because most of them only define options. */
  static fromFiles(paths: readonly string[]): GrpcSchema {
    const root = new protobuf.Root();
    const files = new Set(paths);
    for (const path of files) {
      const { imports = [] } = asSpecError(path, () => protobuf.parse(readText(path), root, { keepCase: true }));
      for (const name of imports) {
        const wellKnown = protobuf.common.get(name);
        const found = wellKnown === null && findImport(name, dirname(path));
        if (found) files.add(found);
        else if (wellKnown !== null && !root.files.includes(name)) root.addJSON(wellKnown.nested!);
        root.files.push(name);
      }
    }
    return new GrpcSchema(root);
  }

  static async byReflection(session: ClientHttp2Session): Promise<GrpcSchema> {
    const { list } = await reflect(session, { listServices: '*' });
    const files = new Map<string, FileDescriptor>();
    const questions: ReflectionRequest[] = (list?.services ?? []).map(({ name }) => ({ symbol: name }));
    for (const question of questions) {
      if (question.file !== undefined && files.has(question.file)) continue;
      for (const bytes of (await reflect(session, question)).files?.descriptors ?? []) {
        const file = descriptor.FileDescriptorProto.decode(bytes) as unknown as FileDescriptor;
        if (!files.has(file.name)) questions.push(...file.dependency.map((name) => ({ file: name })));
        // Extensions define options, and may refer to files that the server does not have.
        files.set(file.name, Object.assign(file, { extension: [] }));
      }
    }
    const roots = protobuf.Root as unknown as { fromDescriptor(set: object): Root };
    return new GrpcSchema(
      asSpecError("the server's schema", () => roots.fromDescriptor({ file: [...files.values()] })),
    );
  }

  /** Finds `Put`, `KV/Put`, or `store.KV.Put`. Throws a SpecError unless exactly one method matches. */
  method(name: string): GrpcMethod {
    const dotted = (text: string): string => `.${text.replace(/^\//, '').replace('/', '.')}`;
    const [path, ...others] = [...this.#methods.keys()].filter((each) => dotted(each).endsWith(dotted(name)));
    if (path === undefined) throw SpecError.unknownName(unknownName('method', name, this.#methods.keys()));
    if (others.length > 0)
      throw SpecError.invalidValue(`${name} is ambiguous: write ${[path, ...others].join(' or ')}`);
    const method = this.#methods.get(path)!;
    const [request, response] = asSpecError(path, () => {
      method.resolve();
      return [method.resolvedRequestType!.setup(), method.resolvedResponseType!.setup()] as const;
    });
    return {
      path: `/${path}`,
      encode: (given) =>
        asSpecError(path, () => request.encode(request.fromObject(messageOf(request, given))).finish()),
      decode: (bytes) =>
        JSON.stringify(response.toObject(response.decode(bytes), { longs: String, enums: String, bytes: String })),
    };
  }
}

function asSpecError<Result>(subject: string, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw SpecError.invalidValue(`${subject}: ${(error as Error).message}`);
  }
}

export const methodsIn = (namespace: NamespaceBase): readonly Method[] =>
  namespace.nestedArray.flatMap((each) => {
    if (each instanceof protobuf.Service) return each.methodsArray;
    return each instanceof protobuf.Namespace ? methodsIn(each) : [];
  });

/** Looks in the importing file's folder and those above it, and then for a neighbour of that name. */
function findImport(name: string, folder: string): string | undefined {
  const folders = [folder];
  while (dirname(folders.at(-1)!) !== folders.at(-1)) folders.push(dirname(folders.at(-1)!));
  return [...folders.map((each) => join(each, name)), join(folder, basename(name))].find((path) => existsSync(path));
}

/** Accepts both `client_id` and `clientId`. protobuf.js would silently drop a misspelt field. */
function messageOf(type: Type, given: unknown): object {
  if (!isRecord(given)) throw new Error(`expected an object for ${type.name}`);
  const plain = (name: string): string => name.replaceAll('_', '').toLowerCase();
  const entries = Object.entries(given).map(([name, value]) => {
    const field = type.fieldsArray.find((each) => plain(each.name) === plain(name))?.resolve();
    if (field === undefined) throw new Error(unknownName('field', name, Object.keys(type.fields)));
    if (field.map) return [field.name, value];
    return [field.name, Array.isArray(value) ? value.map((each) => fieldOf(field, each)) : fieldOf(field, value)];
  });
  return Object.fromEntries(entries);
}

function fieldOf({ type, resolvedType }: Field, value: unknown): unknown {
  if (resolvedType instanceof protobuf.Type) return messageOf(resolvedType, value);
  if (resolvedType instanceof protobuf.Enum && typeof value === 'string' && !(value in resolvedType.values))
    throw new Error(unknownName('value', value, Object.keys(resolvedType.values)));
  return type === 'bytes' ? Buffer.from(String(value)) : value;
}

interface FileDescriptor {
  readonly name: string;
  readonly dependency: readonly string[];
}

type ReflectionRequest = Partial<Record<'file' | 'symbol' | 'listServices', string>>;

interface ReflectionResponse {
  readonly files?: { readonly descriptors: readonly Uint8Array[] };
  readonly list?: { readonly services: readonly { readonly name: string }[] };
}

/** The fields that ftest needs of https://github.com/grpc/grpc-proto/blob/master/grpc/reflection/v1/reflection.proto. */
const reflection = protobuf.parse(`syntax = "proto3";
  message Request { string file = 3; string symbol = 4; string listServices = 7; }
  message Response { Files files = 4; List list = 6; }
  message Files { repeated bytes descriptors = 1; }
  message List { repeated Service services = 1; }
  message Service { string name = 1; }`).root;

async function reflect(session: ClientHttp2Session, request: ReflectionRequest): Promise<ReflectionResponse> {
  const bytes = reflection.lookupType('Request').encode(request).finish();
  for (const version of ['v1', 'v1alpha']) {
    const path = `/grpc.reflection.${version}.ServerReflection/ServerReflectionInfo`;
    const { code, details, message } = await callGrpc(session, path, bytes);
    if (code === grpcCodes.ok) return reflection.lookupType('Response').decode(message) as ReflectionResponse;
    if (code !== grpcCodes.unimplemented) throw new Error(`reflection failed with gRPC status ${code}: ${details}`);
  }
  throw SpecError.missingValue('the server has no reflection: add a line such as "proto: kv.proto"');
}

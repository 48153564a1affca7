/**
 * Starts a Redpanda node in the official image. Avoids the `dev-container` mode, which acknowledges unsynced writes.
 *
 * @see https://docs.redpanda.com/docs/platform/deployment/custom-deployment/ for .bootstrap.yaml
 */

import { imageOrServer } from '../../../harness/systems/program-dir.ts';
import type { NodePlan, Placement } from '../../../harness/systems/server-definition.ts';
import type { TlsFiles } from '../../../harness/systems/tls.ts';
import { clientPort } from '../kafka/client.ts';

export const rpcPort = 33145;

const volume = '/data';
const configuration = '/conf/redpanda.yaml';
const listener = 'clients';

function encryptionSettings({ keyFile, certFile, caFile }: TlsFiles) {
  const files = { key_file: keyFile, cert_file: certFile, truststore_file: caFile };
  const mutual = { enabled: true, require_client_auth: true, ...files };
  return { kafka_api_tls: [{ name: listener, ...mutual }], rpc_server_tls: mutual };
}

export function plan({ address, members, options, tls, programDir }: Placement): NodePlan {
  const nodeSettings = {
    data_directory: volume,
    // Skips the startup checks of memory and the file system.
    developer_mode: true,
    empty_seed_starts_cluster: false,
    seed_servers: members.map((member) => ({ host: { address: member.address, port: rpcPort } })),
    rpc_server: { address: '0.0.0.0', port: rpcPort },
    advertised_rpc_api: { address, port: rpcPort },
    kafka_api: [{ name: listener, address: '0.0.0.0', port: clientPort }],
    advertised_kafka_api: [{ name: listener, address, port: clientPort }],
    ...(tls && encryptionSettings(tls)),
  };
  const clusterSettings = {
    auto_create_topics_enabled: true,
    default_topic_replications: 3,
    internal_topic_replication_factor: 3,
    write_caching_default: options.write_caching_default,
    enable_metrics_reporter: false,
  };
  return {
    image: imageOrServer('redpandadata/redpanda:v25.3.9', 'redpanda', programDir),
    // Run the server directly, because `rpk redpanda start` would rewrite the configuration.
    entrypoint: [programDir === undefined ? '/opt/redpanda/bin/redpanda' : 'redpanda'],
    command: ['--redpanda-cfg', configuration, '--smp=1', '--memory=1G', '--reserve-memory=0M', '--overprovisioned'],
    // JSON is valid YAML.
    files: {
      [configuration]: JSON.stringify({ redpanda: nodeSettings }, null, 2),
      '/conf/.bootstrap.yaml': JSON.stringify(clusterSettings, null, 2),
    },
    volumes: [volume],
    user: '0:0',
  };
}

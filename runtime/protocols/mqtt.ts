/** Decodes MQTT 3.1.1 and 5 (https://docs.oasis-open.org/mqtt/mqtt/v5.0/mqtt-v5.0.html, section 2). */
import { type Consume, type Decoder, type Exchanges, valueText } from './decoder.ts';

const packetNames = `reserved CONNECT CONNACK PUBLISH PUBACK PUBREC PUBREL PUBCOMP SUBSCRIBE SUBACK UNSUBSCRIBE UNSUBACK
  PINGREQ PINGRESP DISCONNECT AUTH`.split(/\s+/);

export const isMqtt = (bytes: Buffer): boolean => bytes[0] === 0x10 && bytes.subarray(2, 12).includes('\0\x04MQTT');

/** Returns the bounds of the field at an offset that starts with its length as a variable-length integer. */
function fieldAt(bytes: Buffer, offset: number): readonly [start: number, end: number] {
  const digits = [...bytes.subarray(offset, offset + 4)];
  const count = digits.findIndex((digit) => digit < 128) + 1;
  const length = digits.slice(0, count).reduceRight((sum, digit) => 128 * sum + (digit & 127), 0);
  return [offset + count, count === 0 ? Number.POSITIVE_INFINITY : offset + count + length];
}

export function mqttDecoder(exchanges: Exchanges): Decoder {
  let hasProperties = false;
  const describe = (name: string, qos: number, body: Buffer): string => {
    if (name === 'CONNECT') hasProperties = body[6] === 5;
    if (name !== 'PUBLISH') return /^(?:PUB|SUB|UNSUB)/.test(name) ? `${name} id ${body.readUInt16BE(0)}` : name;
    const topicEnd = 2 + body.readUInt16BE(0);
    const [id, idEnd] = qos === 0 ? ['', topicEnd] : [` id ${body.readUInt16BE(topicEnd)}`, topicEnd + 2];
    const payload = body.subarray(hasProperties ? fieldAt(body, idEnd)[1] : idEnd);
    return `${name}${id} with QoS ${qos} to ${valueText(body.subarray(2, topicEnd))}: ${valueText(payload)}`;
  };
  const consume: Consume = (bytes) => {
    const [header, [start, end]] = [bytes[0] as number, fieldAt(bytes, 1)];
    if (end > bytes.length) return 0;
    exchanges.send(describe(packetNames[header >> 4] as string, (header >> 1) & 3, bytes.subarray(start, end)));
    return end;
  };
  return { fromClient: consume, fromServer: consume };
}

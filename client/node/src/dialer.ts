// How the client dials a node: gRPC's settings, and gRPC's errors in plain words.
import { isIP } from "node:net";
import { checkServerIdentity } from "node:tls";
import { Client, credentials, Metadata, type StatusObject } from "@grpc/grpc-js";
import type { Secrets } from "./credentials.js";
import { codeOf, isDenial } from "./errors.js";
import { Failure } from "./retry.js";
import { HANG_UP, hostOf, SCHEME } from "./sockets.js";

const MESSAGE_BYTES_MAX = 512 << 20;
const WINDOW_BYTES = 4 << 20;
const PING_MS = 20_000;
// grpc-js would send an IP address as the TLS server name. TLS forbids that and Node.js refuses it, so channels to an
// IP address send this placeholder.
const NAMELESS = { "grpc.ssl_target_name_override": "henge.invalid" };
const CHANNEL = { "grpc.enable_http_proxy": 0, "grpc.enable_retries": 0, "grpc.enable_channelz": 0,
  "grpc.use_local_subchannel_pool": 1, "grpc-node.flow_control_window": WINDOW_BYTES,
  "grpc.max_receive_message_length": MESSAGE_BYTES_MAX, "grpc.keepalive_time_ms": PING_MS,
  "grpc.keepalive_timeout_ms": PING_MS };
const MEANINGS: [RegExp, string][] = [
  [/ECONNREFUSED/, "connection refused: is henged running there?"],
  [/wrong version number|packet length too long|before secure TLS/i,
    "it doesn't answer in TLS: does it have a certificate?"],
  [/unable to verify|self.signed|certificate has expired|signature failure/i,
    "its TLS certificate is not from the authority in tls.caFile or tlsPem.ca, or has expired"],
  [/No connection established(?!.*(altnames|name of the host))/i,
    "it closed the connection at once: is this its client port, and does it need TLS with a certificate?"],
];

/** A gRPC channel to one address, and the metadata for its calls. */
export interface Channel { readonly client: Client; readonly metadata: Metadata }

/** Opens a channel. The signal `hangUp` destroys its sockets. */
export function dial(address: string, { token, context }: Secrets, hangUp: AbortSignal): Channel {
  const metadata = new Metadata(), host = hostOf(address);
  if (token !== undefined) metadata.set("authorization", `Bearer ${token}`);
  const security = !context ? credentials.createInsecure() :
    credentials.createFromSecureContext(context, { checkServerIdentity: (_, its) => checkServerIdentity(host, its) });
  const settings = { ...CHANNEL, ...(context && isIP(host) ? NAMELESS : {}), [HANG_UP]: hangUp };
  return { client: new Client(`${SCHEME}:${address}`, security, settings), metadata };
}

export const gone = (address: string): Failure =>
  new Failure("unsent", "UNAVAILABLE", `${address}: the connection has ended`);

export const notSentInTime = (address: string): Failure => new Failure("unsent", "DEADLINE_EXCEEDED",
  `the request could not be sent to ${address} in time: the event loop or the connection is too busy`);

export const unanswered = (address: string): Failure =>
  new Failure("silent", "DEADLINE_EXCEEDED", `${address}: no answer in time`);

export function failureOf(address: string, { code: number, details }: StatusObject): Failure {
  let code = codeOf(number), words = details || "the connection has ended";
  if (isDenial(code)) return new Failure("refused", code, `${address}: ${words}`);
  if (code === "RESOURCE_EXHAUSTED" && words.includes("larger than max")) {
    // Another attempt would be just as large, so the code must not be a transient one.
    return new Failure("lost", "OUT_OF_RANGE", `${address}: a message is too large (${words}): use smaller parts`);
  }
  if (code === "UNIMPLEMENTED") words = "it doesn't know this call: is this the client port of a current henged?";
  if (code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED") {
    words = MEANINGS.find(([part]) => part.test(words))?.[1] ?? words;
  }
  // gRPC also reports a broken connection with these codes.
  if (code === "OK" || code === "CANCELLED" || code === "UNKNOWN" || code === "INTERNAL") code = "UNAVAILABLE";
  return new Failure(code === "DEADLINE_EXCEEDED" ? "silent" : "lost", code, `${address}: ${words}`);
}

// How the client dials a node: TLS, token and gRPC's settings, and gRPC's errors in plain words.
import { readFileSync } from "node:fs";
import { isIP } from "node:net";
import { checkServerIdentity, createSecureContext } from "node:tls";
import { Client, credentials, Metadata, type StatusObject } from "@grpc/grpc-js";
import * as checks from "./checks.js";
import { codeOf, invalid } from "./errors.js";
import type { ConnectOptions } from "./options.js";
import { Failure } from "./retry.js";
import { HANG_UP, hostOf, SCHEME } from "./sockets.js";

const MESSAGE_BYTES_MAX = 64 << 20;
const WINDOW_BYTES = 4 << 20;
const PING_MS = 20_000;
// grpc-js would send an IP address as the TLS server name. TLS forbids that and Node.js warns of it, so channels to an
// IP address send this placeholder.
const NAMELESS = { "grpc.ssl_target_name_override": "henge.invalid" };
const CHANNEL = { "grpc.enable_http_proxy": 0, "grpc.enable_retries": 0, "grpc.enable_channelz": 0,
  "grpc.use_local_subchannel_pool": 1, "grpc-node.flow_control_window": WINDOW_BYTES,
  "grpc.max_receive_message_length": MESSAGE_BYTES_MAX, "grpc.keepalive_time_ms": PING_MS,
  "grpc.keepalive_timeout_ms": PING_MS };
const MEANINGS: [RegExp, string][] = [
  [/ECONNREFUSED/, "connection refused: is henged running there?"],
  [/^Deadline exceeded after/, "no answer in time"],
  [/wrong version number|packet length too long|before secure TLS/i,
    "it doesn't answer in TLS: does it have a certificate?"],
  [/unable to verify|self.signed|certificate has expired|signature failure/i,
    "its TLS certificate is not from the authority in tls.caFile, or has expired"],
  [/No connection established(?!.*(altnames|name of the host))/i,
    "it closed the connection at once: is this its client port, and does it need TLS with a certificate?"],
];

function read(path: string, pattern: RegExp, what: string): string {
  let text: string;
  try {
    text = readFileSync(path, "utf8").trim();
  } catch (error) {
    throw invalid(`can't read ${what} from ${path}: ${(error as Error).message}`);
  }
  if (!pattern.test(text)) throw invalid(`${path} doesn't hold ${what}: docs/guide/security.md says how to make one`);
  return text;
}

function secrets({ tls, token, tokenFile }: ConnectOptions) {
  const oneWord = /^[!-~]{1,4096}$/;
  if (token !== undefined && tokenFile !== undefined) throw invalid("give token or tokenFile, not both");
  if (token !== undefined && !oneWord.test(token)) {
    throw invalid("the token is not one word, as `henge access token` writes it");
  }
  const bearer = tokenFile === undefined ? token : read(tokenFile, oneWord, "a token");
  if (tls === undefined) return { bearer };
  checks.names(tls, ["caFile", "certFile", "keyFile"]);
  if (!tls.caFile || !tls.certFile !== !tls.keyFile) {
    throw invalid("give tls a caFile, and both or neither of certFile and keyFile");
  }
  const pem = (path: string | undefined, label: string) =>
    path ? read(path, new RegExp(`${label}-----`), `a ${label.toLowerCase()} in PEM format`) : undefined;
  const files = { ca: pem(tls.caFile, "CERTIFICATE"), cert: pem(tls.certFile, "CERTIFICATE"),
    key: pem(tls.keyFile, "PRIVATE KEY") };
  try {
    return { bearer, context: createSecureContext(files) };
  } catch (error) {
    throw invalid(`the files of tls can't be used (${(error as Error).message}): is the key that of the certificate?`);
  }
}

/** Opens gRPC channels. Reads the TLS and token files again for each channel. */
export class Dialer {
  #secrets: ReturnType<typeof secrets>;

  constructor(private readonly options: ConnectOptions) {
    this.#secrets = secrets(options);
  }

  dial(address: string, hangUp: AbortSignal): { channel: Client; metadata: Metadata } {
    try {
      this.#secrets = secrets(this.options);
    } catch {
      // A file may be in the middle of being replaced, so keep its last good contents.
    }
    const metadata = new Metadata(), { bearer, context } = this.#secrets, host = hostOf(address);
    if (bearer !== undefined) metadata.set("authorization", `Bearer ${bearer}`);
    const security = !context ? credentials.createInsecure() :
      credentials.createFromSecureContext(context, { checkServerIdentity: (_, its) => checkServerIdentity(host, its) });
    const settings = { ...CHANNEL, ...(context && isIP(host) ? NAMELESS : {}), [HANG_UP]: hangUp };
    return { channel: new Client(`${SCHEME}:${address}`, security, settings), metadata };
  }
}

export function failureOf(address: string, { code: number, details }: StatusObject): Failure {
  let code = codeOf(number), words = details || "the connection has ended";
  if (code === "UNIMPLEMENTED") words = "it doesn't know this call: is this the client port of a current henged?";
  if (code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED") {
    words = MEANINGS.find(([part]) => part.test(words))?.[1] ?? words;
  }
  // gRPC also reports a broken connection with these codes.
  if (code === "OK" || code === "CANCELLED" || code === "UNKNOWN" || code === "INTERNAL") code = "UNAVAILABLE";
  return new Failure(code === "DEADLINE_EXCEEDED" ? "silent" : "lost", code, `${address}: ${words}`);
}

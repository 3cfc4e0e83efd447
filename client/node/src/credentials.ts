// The token and the certificates of a client. They come from files or from the program, and may change at any time.
import { readFileSync } from "node:fs";
import { createSecureContext, type SecureContext } from "node:tls";
import * as checks from "./checks.js";
import { invalid, messageOf } from "./errors.js";
import type { ClientOptions } from "./options.js";
import { within } from "./time.js";

const TOKEN = /^[!-~]{1,4096}$/;
const PROVIDER_PATIENCE_MS = 1000; // How long a dial waits for the token provider if it has an earlier token.
const PEM_LABELS = { ca: "CERTIFICATE", cert: "CERTIFICATE", key: "PRIVATE KEY" };

type Pems = Partial<Record<keyof typeof PEM_LABELS, string>>;

/** What a connection is made with. */
export interface Secrets {
  /** Counts the changes of the credentials, from 1. */
  readonly generation: number;
  readonly token?: string;
  readonly context?: SecureContext;
}

function holding(text: string, source: string, pattern: RegExp, what: string): string {
  if (!pattern.test(text)) throw invalid(`${source} doesn't hold ${what}: docs/guide/security.md says how to make one`);
  return text;
}

function readFile(path: string, what: string): string {
  try {
    return readFileSync(path, "utf8").trim();
  } catch (error) {
    throw invalid(`can't read ${what} from ${path}: ${messageOf(error)}`);
  }
}

function readPems({ tls, tlsPem }: ClientOptions): Pems {
  const pems: Pems = {};
  for (const part of ["ca", "cert", "key"] as const) {
    const label = PEM_LABELS[part], what = `a ${label.toLowerCase()} in PEM format`;
    const pattern = new RegExp(`${label}-----`), path = tls?.[`${part}File`], text = tlsPem?.[part];
    if (path) pems[part] = holding(readFile(path, what), path, pattern, what);
    if (text) {
      const name = `tlsPem.${part}`;
      pems[part] = holding(checks.bytes(text, name, 0, Infinity).toString(), name, pattern, what);
    }
  }
  return pems;
}

function checkSources({ tls, tlsPem, token, tokenFile, tokenProvider }: ClientOptions): void {
  if ([token, tokenFile, tokenProvider].filter((source) => source !== undefined).length > 1) {
    throw invalid("give only one of token, tokenFile and tokenProvider");
  }
  if (token !== undefined && (typeof token !== "string" || !TOKEN.test(token))) {
    throw invalid("the token is not one word, as `henge access token` writes it");
  }
  checks.optional(tokenProvider, "tokenProvider");
  if (tls !== undefined && tlsPem !== undefined) throw invalid("give tls or tlsPem, not both");
  if (tls !== undefined) {
    checks.names(tls, ["caFile", "certFile", "keyFile"]);
    if (!tls.caFile || !tls.certFile !== !tls.keyFile) {
      throw invalid("give tls a caFile, and both or neither of certFile and keyFile");
    }
  }
  if (tlsPem !== undefined) {
    checks.names(tlsPem, Object.keys(PEM_LABELS));
    if (!tlsPem.ca || !tlsPem.cert !== !tlsPem.key) {
      throw invalid("give tlsPem a ca, and both or neither of cert and key");
    }
  }
}

export class Credentials {
  current: Secrets;
  /** Why the last refresh has kept old credentials, or "" if it could read all of them. */
  problem = "";
  #pems: Pems = {};
  /** The calls of the token provider so far, and the number of the one that gave the present token. */
  #questions = 0;
  #lastAnswered = 0;
  #refreshing: Promise<Secrets> | undefined;

  /** Throws if the options or the files are wrong. `closed` and `timeoutMs` end the wait for the token provider. */
  constructor(private readonly options: ClientOptions, private readonly timeoutMs: number,
    private readonly closed: AbortSignal) {
    checkSources(options);
    this.current = { generation: 1, token: options.token };
    this.#readTokenFile();
    this.#readTls();
  }

  /** Whether the token provider has yet to give its first token. */
  get lacksToken(): boolean {
    return this.options.tokenProvider !== undefined && this.current.token === undefined;
  }

  /** Reads the credentials again. Keeps those that can't be read, since a file may be in the middle of a change. */
  refresh(): Promise<Secrets> {
    return this.#refreshing ??= this.#readAll().finally(() => { this.#refreshing = undefined; });
  }

  /** Reads the credentials for a new connection. A provider that hangs must not keep the client from its nodes. */
  async forDial(): Promise<Secrets> {
    return await within(this.refresh(), this.lacksToken ? Infinity : PROVIDER_PATIENCE_MS, this.closed) ?? this.current;
  }

  async #readAll(): Promise<Secrets> {
    const problems = [];
    for (const read of [this.#readTokenFile, this.#readTls]) {
      try {
        read.call(this);
      } catch (error) {
        problems.push(messageOf(error));
      }
    }
    if (this.options.tokenProvider) {
      const problem = await within(this.#askProvider(this.options.tokenProvider), this.timeoutMs, this.closed);
      problems.push(problem ?? "tokenProvider has not answered within connectTimeoutMs");
    }
    this.problem = problems.filter(Boolean).join("; ");
    return this.current;
  }

  /** Takes the provider's token. Returns what went wrong, or "". */
  async #askProvider(provider: () => unknown): Promise<string> {
    const question = ++this.#questions;
    let token: unknown;
    try {
      token = await provider();
    } catch (error) {
      return `tokenProvider has failed: ${messageOf(error)}`;
    }
    if (typeof token !== "string" || !TOKEN.test(token.trim())) {
      return "tokenProvider has not returned a string of one word, as `henge access token` writes it";
    }
    // An answer that has hung may be older than the present token.
    if (question < this.#lastAnswered) return "";
    this.#lastAnswered = question;
    this.#takeToken(token.trim());
    return "";
  }

  #readTokenFile(): void {
    const path = this.options.tokenFile;
    if (path !== undefined) this.#takeToken(holding(readFile(path, "a token"), path, TOKEN, "a token"));
  }

  #takeToken(token: string): void {
    if (token !== this.current.token) this.#change({ token });
  }

  #readTls(): void {
    const pems = readPems(this.options), last = this.#pems;
    if (pems.ca === last.ca && pems.cert === last.cert && pems.key === last.key) return;
    try {
      this.#change({ context: createSecureContext(pems) });
    } catch (error) {
      throw invalid(`the TLS credentials can't be used (${messageOf(error)}): is the key that of the certificate?`);
    }
    this.#pems = pems;
  }

  #change(part: Partial<Secrets>): void {
    this.current = { ...this.current, ...part, generation: this.current.generation + 1 };
  }
}

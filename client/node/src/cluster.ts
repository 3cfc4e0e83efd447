// The connections that a client and its views share, and the choice of a node for each call.
import * as checks from "./checks.js";
import { Credentials } from "./credentials.js";
import { type Code, isDenial, isTransient, NotAppliedError } from "./errors.js";
import { type Latency, type Routed, SUSPECT_INTERVAL_MS } from "./health.js";
import { IN_FLIGHT_MAX, InFlight } from "./in-flight.js";
import { type Connections, Lifetime } from "./lifetime.js";
import type { Link } from "./link.js";
import { logOf } from "./log.js";
import { Member } from "./member.js";
import { RingReply } from "./messages.js";
import type { ClientOptions, Hook, Logger } from "./options.js";
import { Attempts, Failure, RetryQuota } from "./retry.js";
import { Ring, slotOf } from "./ring.js";
import { now } from "./time.js";

const CONNECT_TIMEOUT_MS = 3000, FAILOVER_TIMEOUT_MS = 500, CONNECT_POLL_MS = 4;
const SETTLE_MS = 250; // How long `connect` waits for the other nodes once the first is connected.
// Half of the requests that a node takes on one stream, so that waits for locks leave room for all other calls.
const LOCK_WAITS_MAX = 8192;
// The requests for locks that don't wait. They have only a second for their answer, so few go at once.
const LOCK_TRIES_MAX = 128;

export class Cluster implements Connections {
  readonly life: Lifetime = new Lifetime(this);
  readonly quota = new RetryQuota();
  readonly inFlight: InFlight;
  readonly lockWaits = new InFlight(LOCK_WAITS_MAX);
  readonly lockTries = new InFlight(LOCK_TRIES_MAX);
  readonly failoverMs: number;
  readonly connectMs: number;
  readonly credentials: Credentials;
  readonly log: Logger;
  readonly hook: Hook | undefined;
  ring: Ring;
  /** False until a node has accepted the client. Until then the ring may be empty. */
  hasConnected = false;
  readonly #answered = new AbortController();
  /** Is aborted once a node has accepted or denied the client. */
  readonly answered: AbortSignal = this.#answered.signal;
  readonly #members = new Map<string, Member>();
  #newestVersion = 0;

  constructor(private readonly endpoints: string[], private readonly options: ClientOptions) {
    this.failoverMs = checks.milliseconds(options.failoverTimeoutMs ?? FAILOVER_TIMEOUT_MS, "failoverTimeoutMs");
    this.connectMs = checks.milliseconds(options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS, "connectTimeoutMs");
    this.inFlight = new InFlight(checks.integer(options.inFlightMax ?? IN_FLIGHT_MAX, "inFlightMax", 1, 1 << 16));
    this.credentials = new Credentials(options, this.connectMs, this.life.closed);
    this.log = logOf(options.logger);
    this.hook = checks.optional(options.hook, "hook");
    this.ring = new Ring({ ...RingReply.empty(), cluster: options.cluster ?? "" });
  }

  /** Begins to dial the endpoints. */
  start(): void {
    this.#keep(this.endpoints);
  }

  /** Waits until the client is connected, or throws why it isn't. */
  async awaitConnection(signal: AbortSignal | undefined): Promise<void> {
    const attempts = new Attempts({ cluster: this, signal, ended: this.life.closing }, now() + this.connectMs);
    let until = attempts.deadline, members: Member[], isReady: boolean;
    do {
      await attempts.pause(CONNECT_POLL_MS);
      members = [...this.#members.values()];
      isReady = members.some((member) => member.link);
      if (isReady) until = Math.min(until, now() + SETTLE_MS);
    } while (now() < until &&
      members.some(({ link, failure }) => !link && (!failure || (!isReady && isTransient(failure.code)))));
    const foreign = members.find((member) => member.isForeign && this.endpoints.includes(member.address))?.failure;
    if (foreign && !(isReady && this.options.cluster)) {
      throw new NotAppliedError(foreign.code, `${foreign.message}: check the endpoints`);
    }
    if (isReady) return;
    const lasting = members.find(({ failure }) => failure && !isTransient(failure.code))?.failure;
    throw new NotAppliedError(lasting?.code ?? "UNAVAILABLE", this.whyNone().message);
  }

  dismissCalls(): void {
    for (const member of this.#members.values()) member.dismissCalls();
  }

  disconnect(): void {
    this.#keep([]);
  }

  #keep(addresses: string[]): void {
    for (const [address, member] of this.#members) {
      if (addresses.includes(address)) continue;
      this.#members.delete(address);
      member.drop();
    }
    for (const address of addresses) {
      if (!this.#members.has(address)) this.#members.set(address, new Member(address, this));
    }
  }

  /** Takes a ring of the client's own cluster, if it is newer. */
  takeRing(reply: RingReply): void {
    if (reply.version <= this.ring.reply.version || this.life.closed.aborted) return;
    this.ring = new Ring(reply);
    this.#newestVersion = Math.max(this.#newestVersion, Number(reply.version));
    if (!this.options.endpointsOnly) this.#keep([...reply.nodes.map((node) => node.address), ...this.endpoints]);
  }

  noteAnswer(isAccepted: boolean): void {
    this.hasConnected ||= isAccepted;
    this.#answered.abort();
  }

  /** Fetches the ring if the node's version is newer. If the fetch fails, the next reply triggers another. */
  noteVersion(link: Link, version: number): void {
    if (version <= this.ring.reply.version) return;
    this.#newestVersion = Math.max(this.#newestVersion, version);
    this.#members.get(link.address)?.refreshRing(link);
  }

  async fetchRing(link: Link): Promise<void> {
    await this.#members.get(link.address)?.fetchRing(link);
  }

  /**
   * Follows up a denial on `link`, or without a link the denials of the dials. Returns true if the credentials of
   * `generation` have yet to be tried there, and begins to dial with them.
   */
  renew(link: Link | undefined, generation: number): boolean {
    if (link) return link.generation < generation && this.#members.get(link.address)?.renew(generation) !== false;
    const denied = [...this.#members.values()].filter(({ failure }) => failure && isDenial(failure.code));
    return denied.length === 0 || denied.map((member) => member.renew(generation)).includes(true);
  }

  isConnectedBesides(addresses: readonly string[]): boolean {
    return this.#members.values().some(({ address, link }) => link?.isUsable && !addresses.includes(address));
  }

  /** Whether a node besides the `deniers` may yet serve the credentials of `generation`. */
  mayAdmit(deniers: readonly string[], generation: number): boolean {
    return this.#members.values().some((member) =>
      !deniers.includes(member.address) && member.mayAdmit(generation));
  }

  hasHealthyOther(than: Member): boolean {
    return this.#members.values().some((member) => member !== than && member.isHealthy);
  }

  /** Returns the first healthy owner that the call has not tried, or else the next best node. Adds it to `tried`. */
  choose(owners: readonly string[], tried: string[], request?: Routed): Link | undefined {
    const at = now();
    let link = tried.length === 0 ? this.#members.get(owners[0] ?? "")?.link : undefined;
    if (!link || link.health.avoidUntil > at) link = this.#nextBest(owners, tried, request, at);
    if (!link) return undefined;
    const latency = request && link.health.latencyOf(request);
    if (link.health.isSuspect) {
      link.health.avoidUntil = at + SUSPECT_INTERVAL_MS;
    } else if (latency && !latency.isQuick) {
      const quicker = this.#quickerThan(latency, owners, tried, request, at);
      if (quicker && !latency.takeTrial(at)) link = quicker;
    }
    if (tried.push(link.address) > this.#members.size) tried.shift();
    return link;
  }

  /** Returns the links to the owners in their order, followed by the links to the other nodes. */
  #candidates(owners: readonly string[], request?: Routed): Link[] {
    const others = [...this.#members.keys()].filter((address) => !owners.includes(address)).sort();
    // An endpoint may be an owner under another address, which the client can't recognize. The conditional writes of a
    // key should meet at one node, so they try the endpoints in an order that depends only on the key.
    const first = request?.ifUnchanged ? slotOf(request.key) % others.length :
      Math.floor(Math.random() * others.length);
    return [...owners, ...others.slice(first), ...others.slice(0, first)]
      .flatMap((one) => this.#members.get(one)?.link ?? []);
  }

  #nextBest(owners: readonly string[], tried: string[], request: Routed | undefined, at: number): Link | undefined {
    const penalty = ({ address, health }: Link): number =>
      address === tried.at(-1) ? 2 : health.avoidUntil > at ? 1 : 0;
    return this.#candidates(owners, request).sort((a, b) =>
      penalty(a) - penalty(b) || tried.lastIndexOf(a.address) - tried.lastIndexOf(b.address))[0];
  }

  #quickerThan(latency: Latency, owners: readonly string[], tried: string[], request: Routed, at: number):
    Link | undefined {
    // With endpointsOnly, another endpoint may forward the call to an owner that this client can't ask.
    const knowsOwners = owners.every((address) => this.#members.has(address));
    let quicker: Link | undefined;
    for (const link of knowsOwners ? owners.map((one) => this.#members.get(one)?.link) : this.#candidates(owners)) {
      if (!link || link.health.isSuspect || link.health.avoidUntil > at || tried.includes(link.address)) continue;
      const its = link.health.latencyOf(request);
      if (its && latency.isMuchSlowerThan(its, at)) [latency, quicker] = [its, link];
    }
    return quicker;
  }

  hasOther(than: Link): boolean {
    for (const { link } of this.#members.values()) if (link && link !== than) return true;
    return false;
  }

  /**
   * Returns whether an owner that the call has not tried is connected, and not suspected to be down. A recent refusal
   * doesn't count against it, since a node that is cut off from the owners of one key may reach those of another. A
   * client that doesn't dial all owners counts any node, since that may forward the call.
   */
  hasUntriedOwner(owners: readonly string[], tried: string[]): boolean {
    const isLeft = (address: string): boolean =>
      !tried.includes(address) && this.#members.get(address)?.link?.health.isSuspect === false;
    return owners.some(isLeft) ||
      (owners.some((address) => !this.#members.has(address)) && this.#members.keys().some(isLeft));
  }

  /** The number of nodes that the client dials. */
  get size(): number {
    return this.#members.size;
  }

  whyNone(): Failure {
    const members = [...this.#members.values()];
    const reasons = members.map((member) => member.failure?.message ?? `${member.address}: no answer yet`);
    // A denial counts only once all nodes have refused the client. One that is away may accept it.
    const codes = members.map((member) => member.failure?.code ?? "UNAVAILABLE");
    const denial = codes.some(isTransient) ? undefined : codes.find(isDenial);
    return new Failure("unsent", denial ?? "UNAVAILABLE", `no node is connected: ${reasons.join("; ")}`);
  }

  /**
   * Turns a refusal by a node with an older cluster state into UNAVAILABLE, so that the call is retried. Such a node
   * may refuse what other nodes serve, such as a call to a new bucket.
   */
  codeOfRefusal(code: Code, version: number): Code {
    const isByState = code === "NOT_FOUND" || code === "INVALID_ARGUMENT" || code === "FAILED_PRECONDITION";
    return isByState && version > 0 && version < this.#newestVersion ? "UNAVAILABLE" : code;
  }
}

// The connections that a client and its views share, and the choice of a node for each call.
import * as checks from "./checks.js";
import { Dialer } from "./dialer.js";
import { type Code, isTransient, NotAppliedError } from "./errors.js";
import { type Latency, type Routed, SUSPECT_INTERVAL_MS } from "./health.js";
import { IN_FLIGHT_MAX, InFlight } from "./in-flight.js";
import { Link } from "./link.js";
import { RingReply, RingRequest } from "./messages.js";
import type { ConnectOptions } from "./options.js";
import { Attempts, Failure, RetryQuota } from "./retry.js";
import { Ring, slotOf } from "./ring.js";
import { now, sleep } from "./time.js";

const CONNECT_TIMEOUT_MS = 3000, FAILOVER_TIMEOUT_MS = 500, FETCH_MS = 2000, CONNECT_POLL_MS = 4;
const SETTLE_MS = 250; // How long `connect` waits for the other nodes once the first is connected.
const RECONNECT_FIRST_MS = 50, RECONNECT_MAX_MS = 1000;
const GET_RING = { name: "Admin/GetRing", request: RingRequest, reply: RingReply };

interface Member {
  readonly address: string;
  readonly dropped: AbortController;
  dialed?: Link;
  /** The connection, set while the node takes requests. Otherwise `failure` says why it doesn't. */
  link?: Link;
  failure?: Failure;
  isForeign?: boolean;
  isFetching?: boolean;
}

export class Cluster {
  readonly #closer = new AbortController();
  readonly closing: AbortSignal = this.#closer.signal;
  readonly quota = new RetryQuota();
  readonly inFlight: InFlight;
  readonly failoverMs: number;
  ring: Ring;
  watches = 0;
  readonly #connectMs: number;
  readonly #dialer: Dialer;
  readonly #members = new Map<string, Member>();
  readonly #loops = new Set<Promise<void>>();
  #newestVersion = 0;

  constructor(private readonly endpoints: string[], private readonly options: ConnectOptions) {
    this.failoverMs = checks.milliseconds(options.failoverTimeoutMs ?? FAILOVER_TIMEOUT_MS, "failoverTimeoutMs");
    this.#connectMs = checks.milliseconds(options.connectTimeoutMs ?? CONNECT_TIMEOUT_MS, "connectTimeoutMs");
    this.inFlight = new InFlight(checks.integer(options.inFlightMax ?? IN_FLIGHT_MAX, "inFlightMax", 1, 1 << 16));
    this.#dialer = new Dialer(options);
    this.ring = new Ring({ ...RingReply.empty(), cluster: options.cluster ?? "" });
  }

  async connect(): Promise<void> {
    const attempts = new Attempts({ cluster: this, signal: this.options.signal }, now() + this.#connectMs);
    this.#keep(this.endpoints);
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

  async close(): Promise<void> {
    this.#closer.abort();
    this.#keep([]);
    await Promise.all(this.#loops);
  }

  #keep(addresses: string[]): void {
    for (const [address, member] of this.#members) {
      if (addresses.includes(address)) continue;
      this.#members.delete(address);
      member.dropped.abort();
      member.dialed?.close();
    }
    for (const address of addresses) {
      if (this.#members.has(address)) continue;
      const member = { address, dropped: new AbortController() };
      this.#members.set(address, member);
      const loop = this.#stayConnected(member).finally(() => this.#loops.delete(loop));
      this.#loops.add(loop);
    }
  }

  /**
   * Keeps a node connected until it is dropped. Each attempt gets a new channel, which resolves the host name again,
   * uses the current certificates, and starts without gRPC's backoff.
   */
  async #stayConnected(member: Member): Promise<void> {
    for (let pause = RECONNECT_FIRST_MS; !member.dropped.signal.aborted;) {
      try {
        const link = member.dialed = new Link(member.address, this.#dialer);
        member.failure = await this.#fetchRing(member, link, this.#connectMs) ??
          await link.serve(this.ring.reply.cluster, this.#connectMs, () => {
            [member.link, member.failure, pause] = [link, undefined, RECONNECT_FIRST_MS];
          }, (version) => { this.noteVersion(link, version); });
      } catch (error) {
        member.failure = new Failure("unsent", "UNAVAILABLE", `${member.address} can't be dialed: ${String(error)}`);
      }
      member.link = undefined;
      member.dialed?.close(member.failure.message);
      await sleep(pause * (1 + Math.random()) / 2, member.dropped.signal);
      pause = Math.min(2 * pause, RECONNECT_MAX_MS);
    }
  }

  async #fetchRing(member: Member, link: Link, timeoutMs: number): Promise<Failure | undefined> {
    const reply = await link.ask(GET_RING, {}, timeoutMs);
    if (reply instanceof Failure) return reply;
    const ours = this.ring.reply.cluster || reply.cluster;
    member.isForeign = reply.cluster !== ours;
    if (member.isForeign) {
      return new Failure("unsent", "FAILED_PRECONDITION",
        `${member.address} belongs to cluster ${reply.cluster}, and this client works with ${ours}`);
    }
    if (reply.version > this.ring.reply.version && !this.closing.aborted) {
      this.ring = new Ring(reply);
      this.#newestVersion = Math.max(this.#newestVersion, Number(reply.version));
      if (!this.options.endpointsOnly) this.#keep([...reply.nodes.map((node) => node.address), ...this.endpoints]);
    }
    return undefined;
  }

  /** Fetches the ring if the node's version is newer. If the fetch fails, the next reply triggers another. */
  noteVersion(link: Link, version: number): void {
    const member = version > this.ring.reply.version ? this.#members.get(link.address) : undefined;
    if (!member || member.isFetching) return;
    this.#newestVersion = Math.max(this.#newestVersion, version);
    member.isFetching = true;
    const done = (): void => { member.isFetching = false; };
    this.#fetchRing(member, link, FETCH_MS).then(done, done);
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
      (owners.some((address) => !this.#members.has(address)) && [...this.#members.keys()].some(isLeft));
  }

  /** The number of nodes that the client dials. */
  get size(): number {
    return this.#members.size;
  }

  whyNone(): Failure {
    const reasons = [...this.#members.values()].map((one) => one.failure?.message ?? `${one.address}: no answer yet`);
    return new Failure("unsent", "UNAVAILABLE", `no node is connected: ${reasons.join("; ")}`);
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

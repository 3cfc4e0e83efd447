// One address that the client keeps connected. It replaces a connection that has ended, is silent, or has old
// credentials, by the rules of docs/reference/other-languages.md.
import type { Cluster } from "./cluster.js";
import { gone, unanswered } from "./dialer.js";
import { isDenial, isTransient, messageOf } from "./errors.js";
import { Link, type LinkEvents } from "./link.js";
import { Failure } from "./retry.js";
import { onAbort, timerMs } from "./time.js";

const RECONNECT_FIRST_MS = 50, RECONNECT_MAX_MS = 1000, FETCH_MS = 2000;
// So many dials may be under way. After as many without an answer, the intervals between them grow.
const DIALS_MAX = 4, DIAL_INTERVAL_MAX_MS = 2000;
// The head start of the probe on a silent connection. It spares the dial if only one call is slow.
const PROBE_LEAD_MS = 25;

export class Member implements LinkEvents {
  /** The connection, set while the node takes requests. Otherwise `failure` says why it doesn't. */
  link: Link | undefined;
  failure: Failure | undefined;
  isForeign = false;
  /** All open connections, including those that are being dialed or are retired. */
  readonly #links = new Set<Link>();
  /** The dials under way, the oldest first. */
  readonly #dials = new Set<AbortController>();
  #unansweredDials = 0;
  #timer: NodeJS.Timeout | undefined;
  #pauseMs = RECONNECT_FIRST_MS;
  /** The generation of credentials that the connection should have, and the last one that the node has denied. */
  #wantedGeneration = 0;
  #deniedGeneration = 0;
  #isFetching = false;
  #isReportedLost = false;
  #isDropped = false;

  constructor(readonly address: string, private readonly cluster: Cluster) {
    this.#review();
  }

  get isHealthy(): boolean {
    return this.link !== undefined && !this.link.pulse.isSilent && !this.link.health.isSuspect;
  }

  /** Whether the member has no connection, or one with credentials that are out of date. */
  get #lacksLink(): boolean {
    return !this.link || this.link.generation < this.#wantedGeneration;
  }

  #reviewIn(ms: number): void {
    clearTimeout(this.#timer);
    if (!this.#isDropped) this.#timer = setTimeout(() => { this.#review(); }, timerMs(ms));
  }

  #reviewAfterPause(): void {
    this.#reviewIn(this.#pauseMs * (1 + Math.random()) / 2);
    this.#pauseMs = Math.min(2 * this.#pauseMs, RECONNECT_MAX_MS);
  }

  /** Begins a dial if one is due, or ends the dials if the connection is good. */
  #review(): void {
    if (!this.#lacksLink && !this.link?.pulse.isSilent) {
      this.#stopDialing();
      return;
    }
    const first = Math.max(this.cluster.failoverMs, RECONNECT_FIRST_MS);
    this.#reviewIn(Math.max(first, Math.min(first * 2 ** (this.#unansweredDials - DIALS_MAX), DIAL_INTERVAL_MAX_MS)));
    if (this.cluster.hasHealthyOther(this) && (!this.#lacksLink || this.#dials.size > 0)) return;
    // Behind a load balancer, each earlier dial may have reached a frozen node. They may also just be slow, so the
    // oldest ones go on.
    const newest = [...this.#dials][DIALS_MAX - 1];
    if (newest) {
      this.#dials.delete(newest);
      newest.abort();
    }
    void this.#dial();
  }

  #stopDialing(): void {
    clearTimeout(this.#timer);
    for (const dial of this.#dials) dial.abort();
    this.#dials.clear();
    this.#unansweredDials = 0;
  }

  /** Each dial gets a new channel, which resolves the host name again, and starts without gRPC's backoff. */
  async #dial(): Promise<void> {
    const dial = new AbortController();
    this.#dials.add(dial);
    this.#unansweredDials++;
    const result = await this.#connect(dial.signal).catch((error: unknown) =>
      new Failure("unsent", "UNAVAILABLE", `${this.address} can't be dialed: ${messageOf(error)}`));
    const isWanted = this.#dials.delete(dial);
    if (!(result instanceof Failure)) {
      if (isWanted) this.#adopt(result);
      else result.close();
    } else if (isWanted) {
      if (result.cause !== "silent") this.#unansweredDials = 0;
      if (!this.link) this.#noteLoss(result);
      this.#reviewAfterPause();
    }
  }

  async #connect(stop: AbortSignal): Promise<Link | Failure> {
    const { credentials, failoverMs, connectMs } = this.cluster, secrets = await credentials.forDial();
    if (stop.aborted) return gone(this.address);
    if (credentials.lacksToken) return new Failure("unsent", "UNAVAILABLE", `${this.address}: ${credentials.problem}`);
    const link = new Link(this.address, secrets, failoverMs, this);
    this.#links.add(link);
    link.closed.addEventListener("abort", () => this.#links.delete(link));
    const unlisten = onAbort(stop, () => { link.close(); });
    let failure = await this.fetchRing(link, connectMs);
    failure ??= await link.openStream(this.cluster.ring.reply.cluster, connectMs);
    unlisten?.();
    if (!failure) return link;
    link.close();
    this.#noteIfDenied(link, failure);
    return failure;
  }

  #adopt(link: Link): void {
    // The stream may have ended right after its greeting.
    if (!link.isUsable) {
      this.#reviewAfterPause();
      return;
    }
    const old = this.link;
    if (old?.pulse.isSilent) this.#reportLost(unanswered(this.address));
    this.link = link;
    this.failure = undefined;
    this.#pauseMs = RECONNECT_FIRST_MS;
    this.#deniedGeneration = 0;
    old?.retire();
    this.#review();
    this.#reportBack();
    this.cluster.noteAnswer(true);
  }

  #noteIfDenied(link: Link, failure: Failure): void {
    if (!isDenial(failure.code)) return;
    this.#deniedGeneration = Math.max(this.#deniedGeneration, link.generation);
    this.cluster.noteAnswer(false);
  }

  #noteLoss(failure: Failure): void {
    this.failure = failure;
    this.#reportLost(failure);
  }

  #reportLost({ message }: Failure): void {
    if (this.#isReportedLost) return;
    this.#isReportedLost = true;
    this.cluster.log.warn(`the node at ${this.address} is out of reach (${message})`);
  }

  #reportBack(): void {
    if (!this.#isReportedLost) return;
    this.#isReportedLost = false;
    this.cluster.log.info(`the node at ${this.address} is back`);
  }

  async fetchRing(link: Link, timeoutMs = FETCH_MS): Promise<Failure | undefined> {
    const reply = await link.fetchRing(timeoutMs);
    if (reply instanceof Failure) return reply;
    const ours = this.cluster.ring.reply.cluster || reply.cluster;
    this.isForeign = reply.cluster !== ours;
    if (this.isForeign) {
      return new Failure("unsent", "FAILED_PRECONDITION",
        `${this.address} belongs to cluster ${reply.cluster}, and this client works with ${ours}`);
    }
    this.cluster.takeRing(reply);
    return undefined;
  }

  /** Fetches the ring in the background, unless such a fetch is under way. */
  refreshRing(link: Link): void {
    if (this.#isFetching) return;
    this.#isFetching = true;
    const done = (): void => { this.#isFetching = false; };
    this.fetchRing(link).then(done, done);
  }

  /** Asks for a connection with the credentials of `generation`. Returns false if the node has denied those already. */
  renew(generation: number): boolean {
    if (this.#deniedGeneration >= generation) return false;
    if (generation > this.#wantedGeneration) {
      this.#wantedGeneration = generation;
      if (this.#lacksLink && this.#dials.size === 0) this.#review();
    }
    return true;
  }

  /** Whether the node may yet serve the credentials of `generation`, if only once it is back. */
  mayAdmit(generation: number): boolean {
    if (this.link || !this.failure) return true;
    return isDenial(this.failure.code) ? this.renew(generation) : isTransient(this.failure.code);
  }

  onVersion(link: Link, version: number): void {
    this.cluster.noteVersion(link, version);
  }

  onPulse(link: Link): void {
    if (link !== this.link) return;
    if (link.pulse.isLost) {
      this.#reportLost(unanswered(this.address));
    } else if (link.pulse.isSilent) {
      this.#reviewIn(PROBE_LEAD_MS);
    } else {
      this.#reportBack();
      if (!this.#lacksLink) this.#stopDialing();
    }
  }

  onEnd(link: Link, failure: Failure): void {
    if (link !== this.link) return;
    this.link = undefined;
    this.#noteIfDenied(link, failure);
    // After a denial the node counts as lost only if the next dial fails, since the credentials may have changed.
    if (isDenial(failure.code)) this.failure = failure;
    else this.#noteLoss(failure);
    this.#reviewAfterPause();
  }

  dismissCalls(): void {
    for (const link of this.#links) link.dismissCalls(`${this.address} had not answered yet`);
  }

  drop(): void {
    this.#isDropped = true;
    this.link = undefined;
    this.#stopDialing();
    for (const link of this.#links) link.close();
  }
}

// Lets the client end its sockets. When a channel closes, grpc-js leaves a TCP or TLS handshake open, and a mute host
// then keeps the process alive. It hands each address of a resolver to net.connect, which also takes a signal.
import { lookup } from "node:dns";
import { type ChannelOptions, experimental, Metadata, status } from "@grpc/grpc-js";

export const SCHEME = "henge";
/** The name of a channel option, whose AbortSignal destroys the sockets of the channel. */
export const HANG_UP = "henge.hang_up";

export const hostOf = (address: string): string => address.replace(/^\[|\]?:\d+$/g, "");

class Resolver implements experimental.Resolver {
  static getDefaultAuthority = (target: experimental.GrpcUri): string => target.path;
  #hasLooked = false;
  #isDestroyed = false;

  constructor(private readonly target: experimental.GrpcUri, private readonly listener: experimental.ResolverListener,
    private readonly options: ChannelOptions) {}

  /** After a failure grpc-js asks again without a pause. One answer is enough: each connection has a new channel. */
  updateResolution(): void {
    if (this.#hasLooked) return;
    this.#hasLooked = true;
    const { path } = this.target, port = Number(path.split(":").at(-1)), signal = this.options[HANG_UP] as AbortSignal;
    lookup(hostOf(path), { all: true }, (error, found) => {
      if (this.#isDestroyed) return;
      const details = `the name of the host is not known (${String(error?.code)})`;
      const answer: experimental.StatusOr<experimental.Endpoint[]> = error ?
        { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } } :
        { ok: true, value: found.map(({ address }) => ({ addresses: [{ host: address, port, signal }] })) };
      this.listener(answer, {}, null, "");
    });
  }

  destroy(): void {
    this.#isDestroyed = true;
  }
}

experimental.registerResolver(SCHEME, Resolver);

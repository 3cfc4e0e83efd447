// A resolver that lets the client destroy its sockets. When a channel closes, grpc-js leaves a TCP or TLS handshake
// open, and a silent host then keeps the process alive. grpc-js passes each resolved address to net.connect, so this
// resolver adds an AbortSignal to each address.
import { lookup } from "node:dns";
import { type ChannelOptions, experimental, Metadata, status } from "@grpc/grpc-js";

export const SCHEME = "henge";
/** The name of a channel option, whose AbortSignal destroys the sockets of the channel. */
export const HANG_UP = "henge.hang_up";

export const hostOf = (address: string): string => address.replace(/^\[|\]?:\d+$/g, "");

function endpointOf(host: string, port: number, hangUp: AbortSignal): experimental.Endpoint {
  const address = {
    host,
    port,
    // After a failed attempt, grpc-js dials once more even if the channel has closed meanwhile. net.connect dials
    // despite a signal that is aborted already, so nothing would ever end that socket. This error fails the dial.
    get signal(): AbortSignal {
      hangUp.throwIfAborted();
      return hangUp;
    },
  };
  return { addresses: [address] };
}

class Resolver implements experimental.Resolver {
  static getDefaultAuthority = (target: experimental.GrpcUri): string => target.path;
  #hasLooked = false;
  #isDestroyed = false;

  constructor(private readonly target: experimental.GrpcUri, private readonly listener: experimental.ResolverListener,
    private readonly options: ChannelOptions) {}

  /**
   * Looks the host up only once, because after a failure grpc-js would ask again without a pause. One answer is enough,
   * since each attempt to connect makes a new channel, which looks the host up again.
   */
  updateResolution(): void {
    if (this.#hasLooked) return;
    this.#hasLooked = true;
    const { path } = this.target, port = Number(path.split(":").at(-1)), signal = this.options[HANG_UP] as AbortSignal;
    lookup(hostOf(path), { all: true }, (error, found) => {
      if (this.#isDestroyed) return;
      const details = `the name of the host is not known (${String(error?.code)})`;
      const answer: experimental.StatusOr<experimental.Endpoint[]> = error ?
        { ok: false, error: { code: status.UNAVAILABLE, details, metadata: new Metadata() } } :
        { ok: true, value: found.map(({ address }) => endpointOf(address, port, signal)) };
      this.listener(answer, {}, null, "");
    });
  }

  destroy(): void {
    this.#isDestroyed = true;
  }
}

experimental.registerResolver(SCHEME, Resolver);

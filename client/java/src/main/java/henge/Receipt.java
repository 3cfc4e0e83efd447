package henge;

import com.google.protobuf.ByteString;
import henge.v1.Client.Facts;
import henge.v1.Client.Reply;

/**
 * The result of a write that the quorum has on disk.
 *
 * @param context the context for the next write; it covers this write, and no value that the caller has not read
 * @param siblings how many values the key has after the write
 * @param facts which nodes and how many other sites have the write
 * @param written false if the function of an update has returned {@link Edit#KEEP}
 */
public record Receipt(ByteString context, int siblings, long version, Facts facts, boolean written) {
  static Receipt of(Reply reply) {
    Facts facts = reply.getFacts();
    boolean lacksContext = reply.getContext().isEmpty() && !facts.getLinearizable() && !facts.getTyped();
    return new Receipt(lacksContext ? Writes.COVERS_NOTHING : reply.getContext(), reply.getSiblings(),
        reply.getVersion(), facts, true);
  }
}

package henge;

import com.google.protobuf.ByteString;
import java.util.List;

/** A page of a scan or a range. It may be short or empty, so continue from its cursor until {@code done} is true. */
public record Page(List<Read> items, ByteString cursor, boolean done) {}

package henge;

import com.google.protobuf.ByteString;
import java.util.List;

/** A page of a scan or a range. It may be short or empty, so go on from its cursor until one is done. */
public record Page(List<Read> items, ByteString cursor, boolean done) {}

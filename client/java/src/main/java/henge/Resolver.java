package henge;

import com.google.protobuf.ByteString;
import java.util.List;

/** Merges the concurrent values of a key into one, which must keep the changes of all. */
@FunctionalInterface
public interface Resolver {
  ByteString merge(List<ByteString> values);
}

package henge;

import static henge.v1.Client.Condition.CONDITION_ABSENT;
import static henge.v1.Client.Condition.CONDITION_VALUE;
import static henge.v1.Client.Condition.CONDITION_VERSION;

import com.google.protobuf.ByteString;
import henge.v1.Client.Request;

/** What must hold for a conditional write. {@link #version} and {@link #value} need a linearizable bucket. */
public final class Condition {
  final Request fields;

  private Condition(Request.Builder fields) {
    this.fields = fields.build();
  }

  /** Returns the condition that nobody has written the key since the read that returned this context. */
  public static Condition unchanged(ByteString context) {
    return new Condition(Request.newBuilder().setContext(context).setIfUnchanged(true));
  }

  /** Returns the condition that the key has no value. A put takes it in every kind of bucket. */
  public static Condition absent() {
    return version(0);
  }

  /** Returns the condition that the key has this version. An absent key has version 0. */
  public static Condition version(long version) {
    return new Condition(Request.newBuilder().setCondition(version == 0 ? CONDITION_ABSENT : CONDITION_VERSION)
        .setVersion(version));
  }

  public static Condition value(ByteString value) {
    return new Condition(Request.newBuilder().setCondition(CONDITION_VALUE).setExpected(value));
  }

  public static Condition bytes(byte[] value) {
    return value(ByteString.copyFrom(value));
  }
}

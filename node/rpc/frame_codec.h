// Encodes and parses the frames of a stream: fields are appended as bytes, whole frames are parsed on an arena.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include <google/protobuf/arena.h>
#include <google/protobuf/message_lite.h>
#include <grpcpp/support/byte_buffer.h>

namespace henge {

// Appends `message` to a fragment of a frame, as an element of the frame's field `field` (1..15).
void AppendField(int field, const google::protobuf::MessageLite& message, std::string* fragment);
// The same for a message whose ByteSizeLong() has just returned `size`.
void AppendField(int field, const google::protobuf::MessageLite& message, size_t size, std::string* fragment);
void AppendVarintField(int field, uint64_t value, std::string* fragment);

// Parses one frame after another. A parsed frame lives until the next Parse() or Clear(). One thread at a time.
class FrameParser {
 public:
  FrameParser();

  // Null if `bytes` are no such message.
  template <class Frame>
  Frame* Parse(const grpc::ByteBuffer& bytes) {
    arena_.Reset();
    auto* frame = NewFrame<Frame>();
    return ParseInto(bytes, frame) ? frame : nullptr;
  }
  template <class Frame>
  Frame* Parse(std::string_view bytes) {
    arena_.Reset();
    auto* frame = NewFrame<Frame>();
    return frame->ParseFromArray(bytes.data(), static_cast<int>(bytes.size())) ? frame : nullptr;
  }
  void Clear() { arena_.Reset(); }

 private:
  // Before Protobuf 26, Create() would leave the parts of a message on the heap.
  template <class Frame>
  Frame* NewFrame() {
#if GOOGLE_PROTOBUF_VERSION >= 5026000
    return google::protobuf::Arena::Create<Frame>(&arena_);
#else
    return google::protobuf::Arena::CreateMessage<Frame>(&arena_);
#endif
  }
  static bool ParseInto(const grpc::ByteBuffer& bytes, google::protobuf::MessageLite* frame);

  google::protobuf::Arena arena_;
};

}  // namespace henge

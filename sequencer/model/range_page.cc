#include "sequencer/model/range_page.h"

namespace henge {
namespace {

constexpr uint8_t kRangeMessageVersion = 1;

// Upper bounds on the Protobuf tags and lengths of a key or a field, and on an entry's type, expiry and context.
constexpr size_t kNameWireBytes = 16;
constexpr size_t kDetailWireBytes = 80;

}  // namespace

std::string ListQuestion::Encode() const { return EncodeMessage(kRangeMessageVersion, *this); }

absl::StatusOr<ListQuestion> ListQuestion::Decode(std::string_view bytes) {
  return DecodeMessage<ListQuestion>(bytes, kRangeMessageVersion, "a request for a range's records");
}

std::string ListAnswer::Encode() const { return EncodeMessage(kRangeMessageVersion, *this); }

absl::StatusOr<ListAnswer> ListAnswer::Decode(std::string_view bytes) {
  return DecodeMessage<ListAnswer>(bytes, kRangeMessageVersion, "the records of a range");
}

size_t JobPage::Entry::Bytes() const {
  size_t bytes = key.size() + text.size() + kNameWireBytes + (type.empty() ? 0 : kDetailWireBytes);
  for (const Field& one : fields) bytes += one.name.size() + one.value.size() + kNameWireBytes;
  return bytes;
}

std::string JobPage::Encode() const { return EncodeMessage(kRangeMessageVersion, *this); }

absl::StatusOr<JobPage> JobPage::Decode(std::string_view bytes) {
  return DecodeMessage<JobPage>(bytes, kRangeMessageVersion, "a page of a range");
}

}  // namespace henge

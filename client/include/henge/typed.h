// Values of a program's own type, through a codec.
//
//   henge::Typed<Cart> carts(*client, henge::JsonCodec<Cart, nlohmann::json>(), {.bucket = "carts"}, UnionOfCarts);
//   carts.Update("ada", [](std::optional<Cart> cart) { return WithTea(cart.value_or(Cart())); });
//   absl::StatusOr<henge::TypedRead<Cart>> read = carts.Get("ada");
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "henge/client.h"

namespace henge {
namespace sdk {
// As Client::Get. An error of `take`, which runs on this thread, counts as that of the call.
absl::Status GetInto(const Client& client, std::string_view key, const CallOptions& options,
                     const std::function<absl::Status(ReadResult)>& take);
}  // namespace sdk

inline namespace v0 {

template <class T>
struct Codec {
  std::function<absl::StatusOr<std::string>(const T& value)> encode;
  std::function<absl::StatusOr<T>(std::string_view bytes)> decode;
};

// `Json` is nlohmann::json or one of its variants, which the program includes itself. T needs that library's to_json
// and from_json. The errors don't quote the value.
template <class T, class Json>
Codec<T> JsonCodec() {
  const auto encode = [](const T& value) -> absl::StatusOr<std::string> {
    try {
      return Json(value).dump();
    } catch (const typename Json::exception&) {
      return absl::InvalidArgumentError("the value can't be written as JSON: its texts must be UTF-8");
    }
  };
  const auto decode = [](std::string_view bytes) -> absl::StatusOr<T> {
    try {
      return Json::parse(bytes).template get<T>();
    } catch (const typename Json::parse_error& error) {
      return absl::InvalidArgumentError("the stored value is not JSON, from byte " + std::to_string(error.byte) +
                                        " on");
    } catch (const typename Json::exception&) {
      return absl::InvalidArgumentError("the stored JSON doesn't fit the program's type");
    }
  };
  return {encode, decode};
}

template <class T>
struct TypedRead {
  std::optional<T> value;  // absent if the key has none
  ReadResult raw;          // with the context for a write
};

// A cheap handle, safe for use from many threads. Its calls block. One whose codec fails has changed nothing.
template <class T>
class Typed {
 public:
  // As Resolver. Without one, a key with several values fails with ABORTED.
  using Merge = std::function<T(std::vector<T> values)>;
  // Gets the present value, and returns the next one. Without a value the key is deleted. It may run several times.
  using Function = std::function<std::optional<T>(std::optional<T> value)>;

  Typed(Client client, Codec<T> codec, CallOptions options = {}, Merge merge = nullptr)
      : client_(std::move(client)), codec_(std::move(codec)), options_(std::move(options)), merge_(std::move(merge)) {}

  absl::StatusOr<TypedRead<T>> Get(std::string_view key) {
    TypedRead<T> result;
    absl::Status status = sdk::GetInto(client_, key, options_, [&](ReadResult read) {
      result.raw = std::move(read);
      if (!result.raw.found()) return absl::OkStatus();
      absl::StatusOr<T> value = Decode(result.raw.values);
      if (!value.ok()) return absl::Status(value.status());
      result.value = *std::move(value);
      return absl::OkStatus();
    });
    if (!status.ok()) return status;
    return result;
  }

  // As Client::Put.
  WriteResult Put(std::string_view key, const T& value, std::string_view context = {}) {
    const absl::StatusOr<std::string> bytes = codec_.encode(value);
    return bytes.ok() ? client_.Put(key, *bytes, context, options_) : Refused(bytes.status());
  }

  // As Client::Update.
  WriteResult Update(std::string_view key, const Function& function) {
    const auto change = [&](const ReadResult& now) { return ChangeOf(now, function); };
    const auto resolve = [this](const std::vector<std::string>& values) -> absl::StatusOr<std::string> {
      const absl::StatusOr<T> merged = Decode(values);
      return merged.ok() ? codec_.encode(*merged) : merged.status();
    };
    return client_.Update(key, change, resolve, options_);
  }

 private:
  static WriteResult Refused(absl::Status why) {
    WriteResult result;
    result.status = std::move(why);
    result.outcome = Outcome::kNotApplied;
    return result;
  }

  absl::StatusOr<T> Decode(const std::vector<std::string>& values) const {
    if (values.size() == 1) return codec_.decode(values.front());
    if (merge_ == nullptr)
      return absl::AbortedError("the key has several values: give Typed a function that merges them");
    std::vector<T> all;
    for (const std::string& bytes : values) {
      absl::StatusOr<T> value = codec_.decode(bytes);
      if (!value.ok()) return value;
      all.push_back(*std::move(value));
    }
    return merge_(std::move(all));
  }

  Change ChangeOf(const ReadResult& now, const Function& function) const {
    std::optional<T> value;
    if (now.found()) {
      absl::StatusOr<T> present = Decode(now.values);
      if (!present.ok()) return Change::Fail(present.status());
      value = *std::move(present);
    }
    value = function(std::move(value));
    if (!value.has_value()) return now.found() ? Change::Delete() : Change::Nothing();
    absl::StatusOr<std::string> bytes = codec_.encode(*value);
    if (!bytes.ok()) return Change::Fail(bytes.status());
    return Change::Write(*std::move(bytes));
  }

  Client client_;
  Codec<T> codec_;
  CallOptions options_;
  Merge merge_;
};

}  // namespace v0
}  // namespace henge

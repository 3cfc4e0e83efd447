#include "tests/cost/checked_keys.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "tools/bench/random.h"

namespace henge {
namespace {

constexpr size_t kPoolBytes = size_t{8} << 20;
constexpr std::string_view kValueStart = R"({"version":)";

// An item of a cart. Its names repeat, and its numbers don't.
std::string JsonItem(bench::Rng& rng) {
  constexpr std::array<const char*, 8> kWords = {"blue", "cotton", "large", "shirt", "lamp", "oak", "cable", "travel"};
  const auto word = [&] { return kWords.at(rng.Below(kWords.size())); };
  std::string item = absl::StrCat(R"({"sku":")", absl::Hex(rng.Next() >> 24), R"(","name":")");
  for (const char* behind : {" ", " ", R"(","quantity":)"}) absl::StrAppend(&item, word(), behind);
  absl::StrAppend(&item, 1 + rng.Below(5), R"(,"cents":)");
  absl::StrAppend(&item, rng.Below(20'000), R"(,"added_at":)");
  absl::StrAppend(&item, 1'800'000'000 + rng.Below(1'000'000), "},");
  return item;
}

}  // namespace

CheckedKeys::CheckedKeys(uint64_t count, size_t value_bytes, ValueForm form)
    : value_bytes_(value_bytes), form_(form), acknowledged_(count), begun_(count) {
  bench::Rng rng(1);
  while (pool_.size() < kPoolBytes + value_bytes) {
    if (form == ValueForm::kRandom) {
      pool_.push_back(static_cast<char>(rng.Next() >> 56));
      continue;
    }
    if (pool_.size() < kPoolBytes) item_starts_.push_back(static_cast<uint32_t>(pool_.size()));
    pool_.append(JsonItem(rng));
  }
}

std::string CheckedKeys::Value(uint64_t key, uint32_t version) const {
  bench::Rng rng((key << 24) + version);
  std::string value = absl::StrCat(std::string(kValueStart), version, R"(,"key":)", key, R"(,"items":[)");
  if (form_ == ValueForm::kRandom) return value.append(pool_, rng.Below(kPoolBytes), value_bytes_ - value.size());
  const std::string_view items =
      std::string_view(pool_).substr(item_starts_[rng.Below(item_starts_.size())], value_bytes_ - value.size() - 2);
  value.append(items.substr(0, items.rfind('}') + 1)).append("]}");
  value.resize(value_bytes_, ' ');
  return value;
}

std::optional<uint32_t> CheckedKeys::BeginPut(uint64_t key) {
  uint32_t last = acknowledged_[key];
  if (!begun_[key].compare_exchange_strong(last, last + 1)) return std::nullopt;
  return last + 1;
}

absl::Status CheckedKeys::Check(uint64_t key, uint32_t version_min, const std::vector<std::string>& values) const {
  uint32_t newest = 0;
  for (const std::string& value : values) {
    uint32_t version = 0;
    if (value.starts_with(kValueStart)) {
      std::from_chars(value.data() + kValueStart.size(), value.data() + value.size(), version);
    }
    if (version == 0 || version > begun_[key] || value != Value(key, version)) {
      return absl::DataLossError(absl::StrCat("key ", key, " has a value that nobody wrote"));
    }
    newest = std::max(newest, version);
  }
  if (newest >= version_min) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("key ", key, " has version ", newest, ", but ", version_min, " was acknowledged"));
}

}  // namespace henge

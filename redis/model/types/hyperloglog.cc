#include "redis/model/types/hyperloglog.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <numbers>

namespace henge {
namespace {

constexpr std::string_view kHllMagic = "HYLL";
constexpr size_t kHllEncodingAt = 4;
constexpr char kHllDense = 0;
constexpr char kHllSparse = 1;
constexpr size_t kHllHeaderBytes = 16;

constexpr int kHllIndexBits = 14;
constexpr int kHllRankBits = 64 - kHllIndexBits;
constexpr size_t kHllRegisterBits = 6;
constexpr unsigned kHllRegisterMask = (1U << kHllRegisterBits) - 1;
constexpr size_t kHllDenseBytes = kHllHeaderBytes + HyperLogLog::kRegisters * kHllRegisterBits / 8;

// The default of Redis's hll-sparse-max-bytes.
constexpr size_t kHllSparseBytes = 3000;
constexpr uint8_t kHllValueRun = 0x80;
constexpr uint8_t kHllLongZeroRun = 0x40;
constexpr size_t kHllShortZeros = 64;
constexpr size_t kHllRepeatsOfValue = 4;
constexpr uint8_t kHllGreatestSparseValue = 32;

// Austin Appleby's MurmurHash64A, with the seed that the format prescribes.
uint64_t HllHashOf(std::string_view bytes) {
  constexpr uint64_t kFactor = 0xc6a4a7935bd1e995;
  const auto fold = [](uint64_t word) { return word ^ word >> 47; };
  uint64_t hash = 0xadc83b19 ^ bytes.size() * kFactor;
  for (size_t at = 0; at < bytes.size(); at += 8) {
    const std::string_view block = bytes.substr(at, 8);
    uint64_t word = 0;
    for (size_t i = 0; i < block.size(); ++i) word |= uint64_t{static_cast<uint8_t>(block[i])} << 8 * i;
    hash = (hash ^ (block.size() == 8 ? fold(word * kFactor) * kFactor : word)) * kFactor;
  }
  return fold(fold(hash) * kFactor);
}

struct HllObservation {
  size_t index = 0;
  uint8_t value = 0;
};

HllObservation HllObservationOf(std::string_view element) {
  const uint64_t hash = HllHashOf(element);
  const int zeros = std::min(std::countr_zero(hash >> kHllIndexBits), kHllRankBits);
  return {hash % HyperLogLog::kRegisters, static_cast<uint8_t>(zeros + 1)};
}

// Four registers fill three bytes.
uint8_t DenseRegister(const char* text, size_t index) {
  const auto* group = reinterpret_cast<const uint8_t*>(text) + kHllHeaderBytes + index / 4 * 3;
  return (group[0] | group[1] << 8 | group[2] << 16) >> index % 4 * kHllRegisterBits & kHllRegisterMask;
}

void SetDenseRegister(char* text, size_t index, uint8_t value) {
  auto* group = reinterpret_cast<uint8_t*>(text) + kHllHeaderBytes + index / 4 * 3;
  const int flips = (DenseRegister(text, index) ^ value) << index % 4 * kHllRegisterBits;
  for (int i = 0; i < 3; ++i) group[i] ^= static_cast<uint8_t>(flips >> 8 * i);
}

void MarkHllCountStale(std::string* text) { (*text)[kHllHeaderBytes - 1] |= '\x80'; }

std::string HllHeader(char encoding) {
  std::string text(kHllMagic);
  text.resize(kHllHeaderBytes);
  text[kHllEncodingAt] = encoding;
  MarkHllCountStale(&text);
  return text;
}

// Returns the sparse encoding, or nullopt if the registers need the dense one.
std::optional<std::string> EncodeSparseHll(const uint8_t* registers) {
  std::string text = HllHeader(kHllSparse);
  for (size_t at = 0; at < HyperLogLog::kRegisters;) {
    const uint8_t value = registers[at];
    const size_t longest = std::min(HyperLogLog::kRegisters - at, value == 0 ? SIZE_MAX : kHllRepeatsOfValue);
    size_t run = 1;
    while (run < longest && registers[at + run] == value) ++run;
    if (run > kHllShortZeros) text.push_back(static_cast<char>(kHllLongZeroRun | (run - 1) >> 8));
    text.push_back(static_cast<char>(value == 0 ? run - 1 : kHllValueRun | (value - 1) << 2 | (run - 1)));
    if (value > kHllGreatestSparseValue || text.size() > kHllSparseBytes) return std::nullopt;
    at += run;
  }
  return text;
}

// The series sigma and tau of Otmar Ertl's estimator. Sigma's argument is the fraction of registers that are empty, and
// tau's is the fraction of registers that are not full.
double ErtlSigma(double share) {
  double sum = share;
  double before = -1;
  for (int k = 0; sum != before; ++k) {
    before = sum;
    share *= share;
    sum += std::ldexp(share, k);
  }
  return sum;
}

double ErtlTau(double share) {
  double sum = 1 - share;
  double before = -1;
  for (int k = 1; sum != before; ++k) {
    before = sum;
    share = std::sqrt(share);
    sum -= std::ldexp((1 - share) * (1 - share), -k);
  }
  return sum / 3;
}

}  // namespace

bool HyperLogLog::Merge(std::string_view text) {
  if (!IsHyperLogLog(text)) return false;
  uint8_t* const registers = registers_.data();
  if (text[kHllEncodingAt] == kHllDense) {
    for (size_t i = 0; i < kRegisters; ++i) registers[i] = std::max(registers[i], DenseRegister(text.data(), i));
    dense_ = true;
    return true;
  }
  size_t index = 0;
  for (size_t at = kHllHeaderBytes; at < text.size(); ++at) {
    const auto code = static_cast<uint8_t>(text[at]);
    const uint8_t value = code >= kHllValueRun ? ((code - kHllValueRun) >> 2) + 1 : 0;
    size_t run = code % (value != 0 ? kHllRepeatsOfValue : kHllShortZeros);
    if (value == 0 && code >= kHllLongZeroRun) {
      if (++at == text.size()) return false;
      run = run << 8 | static_cast<uint8_t>(text[at]);
    }
    const size_t end = index + run + 1;
    if (end > kRegisters) return false;
    for (; value != 0 && index < end; ++index) registers[index] = std::max(registers[index], value);
    index = end;
  }
  return index == kRegisters;
}

bool HyperLogLog::Add(std::string_view element) {
  const auto [index, value] = HllObservationOf(element);
  if (registers_[index] >= value) return false;
  registers_[index] = value;
  return true;
}

int64_t HyperLogLog::Count() const {
  size_t with_value[kHllRegisterMask + 1] = {};
  for (const uint8_t value : registers_) ++with_value[value];
  if (with_value[0] == kRegisters) return 0;
  const double all = kRegisters;
  double sum = all * ErtlTau(1 - with_value[kHllRankBits + 1] / all);
  for (int value = kHllRankBits; value > 0; --value) sum = (sum + with_value[value]) / 2;
  sum += all * ErtlSigma(with_value[0] / all);
  const double scale = std::numbers::log2e / 2 * all * all;
  return sum * 0x1p63 > scale ? std::llround(scale / sum) : INT64_MAX;
}

std::string HyperLogLog::Encode() const {
  if (!dense_) {
    if (std::optional<std::string> sparse = EncodeSparseHll(registers_.data())) return *sparse;
  }
  std::string text = HllHeader(kHllDense);
  text.resize(kHllDenseBytes);
  for (size_t i = 0; i < kRegisters; ++i) SetDenseRegister(text.data(), i, registers_[i]);
  return text;
}

bool IsHyperLogLog(std::string_view text) {
  if (text.size() < kHllHeaderBytes || !text.starts_with(kHllMagic)) return false;
  return text[kHllEncodingAt] == kHllSparse || (text[kHllEncodingAt] == kHllDense && text.size() == kHllDenseBytes);
}

std::optional<bool> AddToHyperLogLog(std::span<const std::string> elements, std::string* text) {
  bool risen = false;
  if (IsHyperLogLog(*text) && (*text)[kHllEncodingAt] == kHllDense) {
    for (const std::string& element : elements) {
      const auto [index, value] = HllObservationOf(element);
      if (DenseRegister(text->data(), index) >= value) continue;
      SetDenseRegister(text->data(), index, value);
      MarkHllCountStale(text);
      risen = true;
    }
    return risen;
  }
  HyperLogLog decoded;
  if (!decoded.Merge(*text)) return std::nullopt;
  for (const std::string& element : elements) risen |= decoded.Add(element);
  if (risen) *text = decoded.Encode();
  return risen;
}

std::string JoinHyperLogLogs(std::string_view newer, std::string_view older) {
  HyperLogLog joined;
  return newer != older && joined.Merge(newer) && joined.Merge(older) ? joined.Encode() : std::string(newer);
}

}  // namespace henge

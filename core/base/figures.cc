#include "core/base/figures.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/check.h"

namespace henge {
namespace {

uint64_t Together(FigureKind kind, uint64_t a, uint64_t b) {
  return kind == FigureKind::kGaugeMax ? std::max(a, b) : a + b;
}

}  // namespace

void FigureSet::Declare(FigureInfo info, const FigureCell* cells, size_t count) {
  const ptrdiff_t place = reinterpret_cast<const char*>(cells) - reinterpret_cast<const char*>(this);
  declared_.push_back({std::move(info), place, count});
}

std::span<const FigureCell> FigureSet::CellsOf(const Declared& figure) const {
  return {reinterpret_cast<const FigureCell*>(reinterpret_cast<const char*>(this) + figure.place), figure.count};
}

void FigureSet::Add(const FigureSet& other) {
  HENGE_CHECK(declared_.size() == other.declared_.size());
  for (const Declared& figure : declared_) {
    auto* to = reinterpret_cast<FigureCell*>(reinterpret_cast<char*>(this) + figure.place);
    for (const FigureCell& from : other.CellsOf(figure)) {
      to->Set(Together(figure.info.kind, to->Get(), from.Get()));
      ++to;
    }
  }
}

void Histogram::Observe(Duration duration) {
  Count(static_cast<uint64_t>(
      std::max<int64_t>(0, std::chrono::duration_cast<std::chrono::microseconds>(duration).count())));
}

void Histogram::Count(uint64_t scaled) {
  cells_[std::lower_bound(kBounds.begin(), kBounds.begin() + bounds_, scaled) - kBounds.begin()].Add(1);
  cells_[bounds_ + 1].Add(scaled);
}

void FigureList::Add(const FigureInfo& info, std::vector<uint64_t> values) {
  for (Reading& mine : readings_) {
    if (std::string_view(mine.info.name) != info.name || mine.info.label.value != info.label.value) continue;
    for (size_t i = 0; i < values.size(); ++i) mine.values[i] = Together(info.kind, mine.values[i], values[i]);
    return;
  }
  readings_.push_back({info, std::move(values)});
}

void FigureList::Add(const FigureSet& set) {
  for (const FigureSet::Declared& figure : set.declared_) {
    std::vector<uint64_t> values;
    for (const FigureCell& cell : set.CellsOf(figure)) values.push_back(cell.Get());
    Add(figure.info, std::move(values));
  }
}

void FigureList::Add(const FigureList& other) {
  for (const Reading& reading : other.readings_) Add(reading.info, reading.values);
}

uint64_t FigureList::Of(std::string_view name, std::string_view label) const {
  uint64_t sum = 0;
  for (const Reading& reading : readings_) {
    if (reading.info.name == name && (label.empty() || reading.info.label.value == label)) sum += reading.values[0];
  }
  return sum;
}

}  // namespace henge

#include "node/frontend/grpc/figures_proto.h"

#include <algorithm>
#include <limits>

namespace henge {
namespace {

v1::FigureKind KindToProto(FigureKind kind) {
  switch (kind) {
    case FigureKind::kCounter:
      return v1::FIGURE_KIND_COUNTER;
    case FigureKind::kGauge:
    case FigureKind::kGaugeMax:
      return v1::FIGURE_KIND_GAUGE;
    case FigureKind::kHistogram:
      return v1::FIGURE_KIND_HISTOGRAM;
  }
  return v1::FIGURE_KIND_UNSPECIFIED;
}

void HistogramToProto(const std::vector<uint64_t>& values, double scale, v1::Figure* out) {
  uint64_t count = 0;
  for (size_t i = 0; i + 1 < values.size(); ++i) {
    v1::Figure::Bucket* bucket = out->add_buckets();
    const bool last = i + 2 == values.size();
    bucket->set_up_to(last ? std::numeric_limits<double>::infinity()
                           : static_cast<double>(Histogram::kBounds[i]) / scale);
    bucket->set_count(values[i]);
    count += values[i];
  }
  out->set_value(count);
  out->set_sum(static_cast<double>(values.back()) / scale);
}

}  // namespace

void FiguresToProto(const FigureList& figures, const FigureList& before, v1::NodeStatusReply* out) {
  for (const FigureList::Reading& reading : figures.readings()) {
    v1::Figure* figure = out->add_figures();
    figure->set_name(reading.info.name);
    figure->set_kind(KindToProto(reading.info.kind));
    const FigureLabel& label = reading.info.label;
    if (!label.name.empty()) (*figure->mutable_labels())[label.name] = label.value;
    if (reading.info.kind == FigureKind::kHistogram) {
      HistogramToProto(reading.values, reading.info.scale, figure);
    } else {
      figure->set_value(reading.values[0]);
    }
    if (reading.info.kind == FigureKind::kCounter) {
      figure->set_lately(reading.values[0] - std::min(reading.values[0], before.Of(reading.info.name, label.value)));
    }
  }
}

}  // namespace henge

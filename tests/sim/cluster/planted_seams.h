// Planted bugs between a node and its peers: a wrong transport and a wrong handler. Owned by the simulated node.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/limits.h"
#include "core/runtime/executor.h"
#include "core/runtime/transport.h"
#include "membership/topology/move_report.h"
#include "replica/reaping/reap_message.h"
#include "replica/replica.h"
#include "tests/sim/checkers/monitor.h"

namespace henge::sim {

// A merge without a mint (a hint's delivery, a repair, the copies of a strict read) is answered as soon as it is sent.
class EagerTransport final : public Transport {
 public:
  EagerTransport(Transport& inner, Executor& loop) : inner_(inner), loop_(loop) {}

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override {
    const auto* merge = std::get_if<MergeRequest>(&request);
    if (merge != nullptr && !merge->minter.has_value()) {
      loop_.Post([done = std::move(done)]() mutable { done(PeerReply(MergeReply{})); });
      done = [](const absl::StatusOr<PeerReply>&) {};
    }
    inner_.Call(to, std::move(request), deadline, std::move(done));
  }

 private:
  Transport& inner_;
  Executor& loop_;
};

// What a former holder of a partition sends to the owners is answered at once, and never sent.
class DroppingTransport final : public Transport {
 public:
  using HoldsFn = std::function<bool(PartitionId)>;
  DroppingTransport(Transport& inner, Executor& loop, HoldsFn holds)
      : inner_(inner), loop_(loop), holds_(std::move(holds)) {}

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override {
    const auto* merge = std::get_if<MergeRequest>(&request);
    if (merge == nullptr || merge->cause != MergeCause::kExchange || holds_(merge->key.partition)) {
      return inner_.Call(to, std::move(request), deadline, std::move(done));
    }
    loop_.Post([done = std::move(done)]() mutable { done(PeerReply(MergeReply{})); });
  }

 private:
  Transport& inner_;
  Executor& loop_;
  const HoldsFn holds_;
};

// A member says about each move that it knows the present step, and that its copies are whole.
class HastyHandler final : public PeerHandler {
 public:
  explicit HastyHandler(PeerHandler& inner) : inner_(inner) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* asked = std::get_if<ControlRequest>(&request);
    if (asked != nullptr && asked->kind == ControlKind::kMoves) {
      reply = [reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
        auto* control = answer.ok() ? std::get_if<ControlReply>(&*answer) : nullptr;
        absl::StatusOr<MoveReport> report =
            control == nullptr ? absl::NotFoundError("") : MoveReport::Decode(control->body);
        if (report.ok()) {
          report->settled = StateVersion(UINT64_MAX);
          report->partial.reset();
          control->body = report->Encode();
        }
        reply(std::move(answer));
      };
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  PeerHandler& inner_;
};

// An owner gives the lease on a key to every coordinator that asks for it.
class GenerousHandler final : public PeerHandler {
 public:
  explicit GenerousHandler(PeerHandler& inner) : inner_(inner) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    if (std::holds_alternative<LeaseRequest>(request)) return reply(PeerReply(LeaseReply{.granted = true}));
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  PeerHandler& inner_;
};

// The step of a reaping that the request asks for, if any.
inline std::optional<ReapRequest> ReapStepIn(const PeerRequest& request) {
  const auto* control = std::get_if<ControlRequest>(&request);
  if (control == nullptr || control->kind != ControlKind::kReap) return std::nullopt;
  auto asked = DecodeReapRequest(control->body);
  auto* step = asked.ok() ? std::get_if<ReapRequest>(&*asked) : nullptr;
  return step == nullptr ? std::nullopt : std::optional(std::move(*step));
}

// An owner answers the proof of a reaping at once: all records are as the leader says.
class CredulousHandler final : public PeerHandler {
 public:
  using IsOwnerFn = std::function<bool(PartitionId)>;
  CredulousHandler(PeerHandler& inner, IsOwnerFn is_owner) : inner_(inner), is_owner_(std::move(is_owner)) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    if (const size_t records = AskedToProve(request); records > 0) {
      reply = [records, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
        auto* control = answer.ok() ? std::get_if<ControlReply>(&*answer) : nullptr;
        absl::StatusOr<ReapReply> step = control == nullptr ? absl::NotFoundError("") : DecodeReapReply(control->body);
        if (step.ok()) {
          step->proved.clear();
          for (uint32_t i = 0; i < records; ++i) step->proved.push_back(i);
          control->body = EncodeReapReply(*step);
        }
        reply(std::move(answer));
      };
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  // How many records the request asks an owner to prove.
  size_t AskedToProve(const PeerRequest& request) const {
    const std::optional<ReapRequest> step = ReapStepIn(request);
    const bool proof = step.has_value() && step->call.phase == ReapPhase::kProve && is_owner_(step->partition);
    return proof ? step->records.size() : 0;
  }

  PeerHandler& inner_;
  const IsOwnerFn is_owner_;
};

// A leader of a reaping erases before the members that are no owners have taken part.
class HastyReaperTransport final : public Transport {
 public:
  using IsOwnerFn = std::function<bool(PartitionId, MemberId)>;
  HastyReaperTransport(Transport& inner, Executor& loop, IsOwnerFn is_owner)
      : inner_(inner), loop_(loop), is_owner_(std::move(is_owner)) {}

  void Call(MemberId to, PeerRequest request, MonotonicTime deadline, Callback done) override {
    const std::optional<ReapRequest> step = ReapStepIn(request);
    if (!step.has_value() || is_owner_(step->partition, to)) {
      return inner_.Call(to, std::move(request), deadline, std::move(done));
    }
    loop_.Post([done = std::move(done)]() mutable {
      done(PeerReply(ControlReply{EncodeReapReply({.answer = ReapAnswer::kDone})}));
    });
  }

 private:
  Transport& inner_;
  Executor& loop_;
  const IsOwnerFn is_owner_;
};

// The eras of records are forgotten on their way: each receiver takes them for its own. No node tells its floors
// either.
class FloorlessHandler final : public PeerHandler {
 public:
  FloorlessHandler(PeerHandler& inner, const Replica& replica) : inner_(inner), replica_(replica) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* control = std::get_if<ControlRequest>(&request);
    if (control != nullptr && control->kind == ControlKind::kReap && control->body == EncodeErasRequest()) {
      return reply(PeerReply(ControlReply{EncodeEras(std::vector<PartitionEras>(kPartitionCount))}));
    }
    if (auto* merge = std::get_if<MergeRequest>(&request)) merge->era = replica_.EraOf(merge->key.partition);
    if (auto* hint = std::get_if<HintRequest>(&request)) hint->era = replica_.EraOf(hint->key.partition);
    if (auto* read = std::get_if<ReadRequest>(&request)) {
      reply = WithEra<ReadReply>(std::exchange(read->era, replica_.EraOf(read->key.partition)), std::move(reply));
    }
    if (auto* scan = std::get_if<ScanRequest>(&request)) {
      reply = WithEra<ScanReply>(std::exchange(scan->era, replica_.EraOf(scan->partition)), std::move(reply));
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  template <class Reply>
  static ReplyFn WithEra(Era callers, ReplyFn reply) {
    return [callers, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
      auto* content = answer.ok() ? std::get_if<Reply>(&*answer) : nullptr;
      if (content != nullptr) content->era = callers;
      reply(std::move(answer));
    };
  }

  PeerHandler& inner_;
  const Replica& replica_;
};

// A merge without a mint replaces the receiver's record: each one, or only that of a touched value.
class OverwritingHandler final : public PeerHandler {
 public:
  OverwritingHandler(PeerHandler& inner, MonitoredEngine& engine, bool only_touched)
      : inner_(inner), engine_(engine), only_touched_(only_touched) {}

  void Handle(MemberId from, PeerRequest request, MonotonicTime deadline, ReplyFn reply) override {
    const auto* merge = std::get_if<MergeRequest>(&request);
    if (merge != nullptr && !merge->minter.has_value() && (!only_touched_ || IsTouched(merge->object))) {
      engine_.OverwriteNext(merge->key.key, merge->object);
      reply = [this, key = merge->key.key, reply = std::move(reply)](absl::StatusOr<PeerReply> answer) mutable {
        engine_.OverwriteNext(key, "");
        reply(std::move(answer));
      };
    }
    inner_.Handle(from, std::move(request), deadline, std::move(reply));
  }

 private:
  static bool IsTouched(const std::string& bytes) {
    const absl::StatusOr<Object> object = Object::Decode(bytes);
    return object.ok() && std::any_of(object->siblings().begin(), object->siblings().end(),
                                      [](const Sibling& s) { return s.touched != 0; });
  }

  PeerHandler& inner_;
  MonitoredEngine& engine_;
  const bool only_touched_;
};

}  // namespace henge::sim

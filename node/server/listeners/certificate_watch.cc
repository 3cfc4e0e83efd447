#include "node/server/listeners/certificate_watch.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "platform/os/thread_name.h"

namespace henge {
namespace {

constexpr auto kJudgeInterval = std::chrono::milliseconds(500);
// How long a connection that has ended may keep its entry. A sweep asks the system about each descriptor.
constexpr Duration kSweepInterval = std::chrono::seconds(30);

}  // namespace

CertificateWatch::CertificateWatch(const std::string& bundle, const Clock& clock, Tracer& tracer)
    : clock_(clock),
      tracer_(tracer),
      authorities_(std::make_shared<const Authorities>(bundle)),
      thread_([this] { Run(); }) {}

CertificateWatch::~CertificateWatch() {
  {
    std::lock_guard lock(mutex_);
    ended_ = true;
  }
  ending_.notify_one();
  thread_.join();
}

void CertificateWatch::Trust(const std::string& bundle) {
  auto authorities = std::make_shared<const Authorities>(bundle);
  std::lock_guard lock(mutex_);
  authorities_ = std::move(authorities);
}

absl::Status CertificateWatch::Check(const std::string& remote, const std::string& chain) {
  std::unique_lock lock(mutex_);
  // Another connection may have had this address before.
  if (chain.empty()) {
    by_remote_.erase(remote);
    return absl::OkStatus();
  }
  const auto known = by_chain_.find(chain);
  ShownPtr shown = known != by_chain_.end() && known->second->verdict.ok() ? known->second : nullptr;
  if (shown == nullptr) {
    const auto same = by_remote_.find(remote);
    if (same != by_remote_.end() && same->second->chain == chain) return same->second->verdict;
    lock.unlock();
    shown = std::make_shared<Shown>();
    shown->chain = chain;
    Judge(*shown);
    lock.lock();
    by_chain_[chain] = shown;
  }
  by_remote_[remote] = shown;
  return shown->verdict;
}

void CertificateWatch::Judge(Shown& shown) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const Authorities> judge = authorities_;
  lock.unlock();
  const absl::StatusOr<int64_t> until = judge->ValidUntil(shown.chain);
  absl::Status verdict;
  if (!until.ok()) {
    verdict = absl::UnavailableError(absl::StrCat("the certificate of this connection is refused, because ",
                                                  until.status().message(), ": connect again with a valid one"));
  }
  lock.lock();
  shown.verdict = std::move(verdict);
  shown.valid_until_s = until.value_or(0);
  shown.judge = judge;
}

void CertificateWatch::Run() {
  NameThisThread("henge-certs");
  std::unique_lock lock(mutex_);
  while (!ending_.wait_for(lock, kJudgeInterval, [this] { return ended_; })) {
    lock.unlock();
    JudgeAllDue();
    Sweep();
    lock.lock();
  }
}

void CertificateWatch::JudgeAllDue() {
  const int64_t now_s = std::chrono::floor<std::chrono::seconds>(clock_.WallNow().time_since_epoch()).count();
  std::set<ShownPtr> due;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [remote, shown] : by_remote_) {
      if (shown->judge != authorities_ || shown->valid_until_s <= now_s) due.insert(shown);
    }
    // No connection holds these, so nothing would judge them again.
    std::erase_if(by_chain_, [](const auto& one) { return one.second.use_count() == 1; });
  }
  for (const ShownPtr& shown : due) Judge(*shown);
}

void CertificateWatch::Sweep() {
  std::map<std::string, ShownPtr> watched;
  std::map<std::string, absl::Status> refused;
  {
    std::lock_guard lock(mutex_);
    for (const auto& [remote, shown] : by_remote_) {
      if (!shown->verdict.ok()) refused[remote] = shown->verdict;
    }
    if (refused.empty() && clock_.Now() < swept_ + kSweepInterval) return;
    // Taken out, so that a connection that begins during the sweep isn't forgotten with an earlier one.
    watched.swap(by_remote_);
  }
  if (const std::optional<std::map<TcpEnds, int>> open = OpenConnections(); open.has_value()) {
    swept_ = clock_.Now();
    CutRefused(*open, refused, &watched);
  }
  std::lock_guard lock(mutex_);
  by_remote_.merge(watched);
}

void CertificateWatch::CutRefused(const std::map<TcpEnds, int>& open,
                                  const std::map<std::string, absl::Status>& refused,
                                  std::map<std::string, ShownPtr>* watched) {
  std::multimap<TcpEnd, TcpEnds> by_end;
  int descriptor_max = -1;
  for (const auto& [ends, descriptor] : open) {
    by_end.emplace(ends.remote, ends);
    descriptor_max = std::max(descriptor_max, descriptor);
  }
  std::erase_if(*watched, [&](const auto& one) { return !by_end.contains(EndOfUri(one.first).value_or(TcpEnd())); });
  std::set<TcpEnds> to_cut;
  for (const auto& [remote, verdict] : refused) {
    if (!watched->contains(remote)) continue;
    const auto [first, last] = by_end.equal_range(*EndOfUri(remote));
    for (auto at = first; at != last; ++at) to_cut.insert(at->second);
  }
  CutConnections(to_cut, descriptor_max);
  for (const auto& [remote, verdict] : refused) {
    if (watched->contains(remote)) Report(remote, watched->at(remote)->chain, verdict);
  }
}

void CertificateWatch::Report(const std::string& remote, const std::string& chain, const absl::Status& verdict) {
  if (!said_.MaySay(chain, clock_.Now())) return;
  tracer_.Event(Severity::kWarning, "CertificateLapsed",
                {{"principal", CommonNameIn(chain)}, {"address", remote}, {"why", std::string(verdict.message())}});
}

}  // namespace henge

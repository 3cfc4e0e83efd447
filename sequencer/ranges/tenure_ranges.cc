// The part of a Tenure that tells the drafts of pages which keys their stored records may show out of date (T69).
#include "sequencer/typed/tenure.h"

namespace henge {

void Tenure::TellWrites(const std::shared_ptr<RangeDraft>& draft) {
  const auto tell = [&draft](const Batch& batch) {
    for (const LoadedKeyPtr& key : batch.keys) draft->NoteWrite(key->key);
    for (const RecordKey& key : batch.arrived) draft->NoteWrite(key);
  };
  tell(open_);
  for (const std::weak_ptr<const Batch>& sent : sent_) {
    if (const std::shared_ptr<const Batch> batch = sent.lock()) tell(*batch);
  }
  std::erase_if(drafts_, [](const std::weak_ptr<RangeDraft>& one) { return one.expired(); });
  drafts_.push_back(draft);
}

void Tenure::NoteWrite(const RecordKey& key) {
  std::erase_if(drafts_, [](const std::weak_ptr<RangeDraft>& one) { return one.expired(); });
  for (const std::weak_ptr<RangeDraft>& draft : drafts_) draft.lock()->NoteWrite(key);
}

}  // namespace henge

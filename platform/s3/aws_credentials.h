// Finds the keys for S3. It tries s3.credentials_file, the environment, a web identity, the file of AWS's tools and a
// container's agent, in that order.
//
// The S3 store owns it and uses it on its thread. Files are read again for each request, so new keys take effect at
// once.
#pragma once

#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "platform/s3/http_client.h"
#include "platform/s3/s3_settings.h"
#include "platform/s3/s3_signature.h"

namespace henge {

class AwsCredentials {
 public:
  AwsCredentials(HttpClient& http, VariableReader variable) : http_(http), variable_(std::move(variable)) {}

  // Returns the keys for a request. UNAVAILABLE is worth retrying. No error message contains a secret.
  absl::StatusOr<AwsKeys> Find(const S3Place& place);
  // Discards the temporary keys. Call it when S3 reports that they have expired.
  void Forget() { renew_at_ = expiry_ = absl::InfinitePast(); }

 private:
  absl::StatusOr<AwsKeys> ReadProfile(const std::string& path) const;
  // Returns the temporary keys. If they are due for renewal, first calls `renew`: AssumeRole() or AskContainerAgent().
  absl::StatusOr<AwsKeys> KeysOfRole(absl::FunctionRef<absl::Status()> renew);
  absl::Status AssumeRole(const S3Place& place, const std::string& token_file);
  absl::Status AskContainerAgent(const std::string& url);
  absl::Status KeepKeys(AwsKeys keys, const std::string& expiration, const std::string& source);

  HttpClient& http_;
  const VariableReader variable_;
  AwsKeys of_role_;
  absl::Time renew_at_ = absl::InfinitePast();
  absl::Time expiry_ = absl::InfinitePast();
};

}  // namespace henge

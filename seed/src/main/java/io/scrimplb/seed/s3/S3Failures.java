package io.scrimplb.seed.s3;

import io.scrimplb.io.BoundedHttpClient;
import io.scrimplb.seed.SeedException;
import java.nio.charset.StandardCharsets;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns error responses of a store into messages that say what to do. */
final class S3Failures {
    /**
     * Extracts the error code from an S3 error response. The responses are short, so a regular expression is enough and
     * avoids the security risks of an XML parser.
     */
    private static final Pattern CODE = Pattern.compile("<Code>([A-Za-z0-9_.]{1,80})</Code>");

    private S3Failures() {}

    /** Returns the S3 error code in a response, or an empty string if there is none. */
    static String code(BoundedHttpClient.Reply reply) {
        Matcher matcher = CODE.matcher(new String(reply.body(), StandardCharsets.UTF_8));
        return matcher.find() ? matcher.group(1) : "";
    }

    static SeedException of(String what, S3Location where, String credentialsFrom, BoundedHttpClient.Reply reply) {
        String code = code(reply);
        String advice = advice(code, where, credentialsFrom, reply);
        return new SeedException(what + " " + where + " returned status " + reply.status()
                + (code.isEmpty() ? "" : " " + code) + (advice.isEmpty() ? "" : ": " + advice));
    }

    private static String advice(String code, S3Location where, String credentialsFrom, BoundedHttpClient.Reply reply) {
        String region = reply.header("x-amz-bucket-region").orElse("").replaceAll("[^a-z0-9-]", "");
        if (!region.isEmpty() && !region.equals(where.region()) && reply.status() != 404) {
            return "the bucket is in region " + region + "; set provider-config.region to that region";
        }
        return switch (code) {
            case "SignatureDoesNotMatch" -> "the secret key from " + credentialsFrom + " is wrong";
            case "InvalidAccessKeyId" ->
                "the access key from " + credentialsFrom + " is not recognized by the storage service";
            case "ExpiredToken", "InvalidToken", "TokenRefreshRequired" ->
                "the session token from " + credentialsFrom + " is invalid or has expired";
            case "RequestTimeTooSkewed" -> "the clock of this machine is wrong; synchronise it";
            case "AuthorizationHeaderMalformed" -> "check provider-config.region";
            case "NoSuchBucket" -> "create the bucket, or check 'bucket' and 'region' in provider-config";
            case "AccessDenied" ->
                "the credentials from " + credentialsFrom + " need s3:GetObject, s3:PutObject and s3:ListBucket";
            case "SlowDown", "ServiceUnavailable", "InternalError" -> "the store is busy; the request will be retried";
            default ->
                switch (reply.status() / 100) {
                    case 3 -> "check 'region' and 'endpoint' in provider-config";
                    case 5 -> "the store has a problem; the request will be retried";
                    default ->
                        reply.status() == 403
                                ? "check the credentials from " + credentialsFrom
                                        + " and their permissions on the bucket"
                                : "check provider-config.bucket, key and endpoint";
                };
        };
    }
}

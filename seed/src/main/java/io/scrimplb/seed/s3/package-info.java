/**
 * Stores the seed list in Amazon S3 or a compatible service. Requests are signed by the AWS SDK and sent by the JDK's
 * HTTP client. The SDK also reads the credentials from the standard AWS locations.
 */
@NullMarked
package io.scrimplb.seed.s3;

import org.jspecify.annotations.NullMarked;

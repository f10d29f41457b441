/** The seed providers, one class per type. The {@code s3} provider is in a separate package. */
@NullMarked
package io.scrimplb.seed.provider;

import org.jspecify.annotations.NullMarked;

/** What earlier releases have stored, opened by this one. {@code .ci/record-sample} records the samples. */
@NullMarked
package io.scrimplb.app.it.stored;

import org.jspecify.annotations.NullMarked;

/**
 * The configuration of a proxy as immutable records. If part of a spec is invalid, the validator drops only that part
 * and accepts the rest.
 */
@NullMarked
package io.scrimplb.proxy.spec;

import org.jspecify.annotations.NullMarked;

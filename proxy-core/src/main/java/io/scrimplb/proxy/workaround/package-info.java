/**
 * Workarounds for bugs in specific clients. Each class names the client, describes its bug, and states when the class
 * can be removed. These classes only make decisions, which the protocol packages carry out.
 */
@NullMarked
package io.scrimplb.proxy.workaround;

import org.jspecify.annotations.NullMarked;

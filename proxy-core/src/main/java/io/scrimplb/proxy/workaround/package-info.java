/**
 * Workarounds for bugs in specific clients. Each class documents the client, the bug, and when the workaround can be
 * removed. The classes here decide what to do, and the protocol packages do it.
 */
@NullMarked
package io.scrimplb.proxy.workaround;

import org.jspecify.annotations.NullMarked;

/**
 * Workarounds for bugs in single clients. Each class names the client, describes its bug, and states the condition under which the class
 * can be removed. The classes only make decisions; the packages of the protocols act on them.
 */
@NullMarked
package io.scrimplb.proxy.workaround;

import org.jspecify.annotations.NullMarked;

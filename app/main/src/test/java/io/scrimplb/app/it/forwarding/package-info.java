/** Protocols, rules and ordinary traffic on their way to an application and back. */
@NullMarked
package io.scrimplb.app.it.forwarding;

import org.jspecify.annotations.NullMarked;

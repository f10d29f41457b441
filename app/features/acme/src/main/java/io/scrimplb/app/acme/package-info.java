/** Automatic certificates. {@link io.scrimplb.app.acme.AcmeModule} adds them to the program. */
@NullMarked
package io.scrimplb.app.acme;

import org.jspecify.annotations.NullMarked;

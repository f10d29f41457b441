/** Planned changes, which must lose no request: deploys, reloads, restarts and upgrades. */
@NullMarked
package io.scrimplb.app.it.deploys;

import org.jspecify.annotations.NullMarked;

/**
 * What every part of the process may use: background work ({@link io.scrimplb.app.core.process.Worker}) and the list of
 * things that a person has to fix ({@link io.scrimplb.app.core.process.Problems}).
 */
@NullMarked
package io.scrimplb.app.core.process;

import org.jspecify.annotations.NullMarked;

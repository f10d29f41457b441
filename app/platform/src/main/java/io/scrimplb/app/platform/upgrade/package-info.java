/**
 * Brings a state directory from an earlier {@linkplain io.scrimplb.app.platform.process.state.StateFormat format} to the
 * current one, so that all other code reads only one format.
 *
 * <p>{@link io.scrimplb.app.platform.upgrade.StateUpgrade} saves a copy and runs the migrations. A migration works on
 * the text of the files, because the records of their readers change with later formats. Where one does use a reader,
 * such as that of a revision, it needs a copy of that reader once the format changes.
 */
@NullMarked
package io.scrimplb.app.platform.upgrade;

import org.jspecify.annotations.NullMarked;

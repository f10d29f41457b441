/**
 * Edits applications and shared documents, for the commands, the console and the API.
 *
 * <p>{@link io.scrimplb.app.hosting.edit.Places} turns the settings that somebody wants into a {@link
 * io.scrimplb.app.hosting.edit.ChangeSet}, which has the new text of each file and document. {@link
 * io.scrimplb.app.hosting.edit.Editor} is the only class that saves one. It checks the whole set against one trial plan,
 * writes in an order that exposes nothing, takes the writes back if one fails, and keeps a record for Undo.
 */
@NullMarked
package io.scrimplb.app.hosting.edit;

import org.jspecify.annotations.NullMarked;

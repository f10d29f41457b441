/**
 * Implements {@code scrimp config export} and {@code scrimp config apply}, with which everything that commands, the
 * console and the API have set can be kept in one YAML file.
 *
 * <p>{@code ExportFile} is the frame of that file. Its sections are the application files ({@code FileSection}), each
 * kind of shared document ({@code DocumentSection}), and the tables of other modules, such as bans. A section is
 * complete: an entry that it lacks is removed. Whatever has no section, and every secret that was left out, is kept.
 *
 * <p>Applying first makes a {@code Proposal}, which changes nothing, and then passes its edits to the editor.
 */
@NullMarked
package io.scrimplb.app.hosting.export;

import org.jspecify.annotations.NullMarked;

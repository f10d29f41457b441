/**
 * Describes configuration keys and reads files against that description. Nothing here knows a key of Scrimp LB.
 *
 * <p>A {@link Key} has a name, a {@link ValueType}, a default and a help text. {@link DocumentParser} turns a file into
 * a tree of {@link ConfigNode}s, which know where they were written. {@link SchemaReader} converts the tree into
 * {@link Values} and collects all problems, so that a user can fix them in one go.
 */
@NullMarked
package io.scrimplb.app.model.schema;

import org.jspecify.annotations.NullMarked;

/**
 * Provides the types for defining a configuration schema and validating files against it. The actual keys of Scrimp LB
 * are defined elsewhere.
 *
 * <p>A {@link Key} has a name, a {@link ValueType}, a default and a help text. {@link DocumentParser} turns a file into
 * a tree of {@link ConfigNode}s, which record their source locations. {@link SchemaReader} converts the tree into
 * {@link Values} and collects all problems, so that a user can fix them all at once.
 */
@NullMarked
package io.scrimplb.app.model.schema;

import org.jspecify.annotations.NullMarked;

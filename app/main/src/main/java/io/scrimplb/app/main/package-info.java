/** The list of the feature modules. */
@NullMarked
package io.scrimplb.app.main;

import org.jspecify.annotations.NullMarked;

/** The problems and error pages that static sites and PHP applications have in common. */
@NullMarked
package io.scrimplb.app.files.catalogue;

import org.jspecify.annotations.NullMarked;

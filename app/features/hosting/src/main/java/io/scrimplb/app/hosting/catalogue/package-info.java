/** The codes and texts of the problems that this module reports. */
@NullMarked
package io.scrimplb.app.hosting.catalogue;

import org.jspecify.annotations.NullMarked;

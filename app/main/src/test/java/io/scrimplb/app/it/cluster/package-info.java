/** How members find, admit and lose each other, on sound and on broken networks. */
@NullMarked
package io.scrimplb.app.it.cluster;

import org.jspecify.annotations.NullMarked;

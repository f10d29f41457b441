/** What the tests of several topics share: processes, networks, applications and clients. */
@NullMarked
package io.scrimplb.app.it.rig;

import org.jspecify.annotations.NullMarked;

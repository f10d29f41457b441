/**
 * The messages between members: JSON objects with a version and a type.
 *
 * <pre>{@code
 * {"v":1,"type":"query","known":-1}
 * {"v":1,"type":"announcement","revision":3,"applications":[…]}
 * {"v":1,"type":"unchanged","revision":3}
 * {"v":1,"type":"knowledge","member":"<id>","revision":3,"applications":[…],
 *  "claims":{"domains":["*.example.com"],"ports":["443","8000-8999"]}}
 * {"v":1,"type":"note","topic":"acme","content":["…"]}
 * {"v":1,"type":"report","problems":["…"]}
 * {"v":1,"type":"condition","sequence":12,"drain":{"number":3,"applications":["blog"]},"not-ready":["shop"],
 *  "load":{"cpu":0.25,"cores":4,"memory-used-bytes":2147483648,"memory-bytes":8589934592}}
 * {"v":1,"type":"progress","number":3,"in-flight":{"blog":3}}
 * }</pre>
 *
 * <p>Unknown fields, types and versions are ignored, so that a later version can add some. A message
 * without {@code claims} is about a member without limits.
 *
 * <p>Nothing that arrives is trusted. Size, depth, counts, syntax and ranges are checked here and nowhere else. This
 * package has no I/O and no state.
 */
@NullMarked
package io.scrimplb.membership.wire;

import org.jspecify.annotations.NullMarked;

/**
 * Defines the messages that members exchange. Each message is a JSON object with a version and a type.
 *
 * <pre>{@code
 * {"v":1,"type":"query","known":-1}
 * {"v":1,"type":"announcement","revision":3,"text":"…"}
 * {"v":1,"type":"unchanged","revision":3}
 * {"v":1,"type":"knowledge","member":"<id>","revision":3,"text":"…",
 *  "claims":{"domains":["*.example.com"],"ports":["443","8000-8999"]}}
 * {"v":1,"type":"note","topic":"acme","content":["…"]}
 * {"v":1,"type":"report","problems":["…"]}
 * {"v":1,"type":"condition","sequence":12,"drain":{"number":3,"applications":["blog"]},"not-ready":["shop"],
 *  "load":{"cpu":0.25,"cores":4,"memory-used-bytes":2147483648,"memory-bytes":8589934592,
 *          "network":{"received-bytes":52000,"sent-bytes":917000}}}
 * {"v":1,"type":"progress","number":3,"in-flight":{"blog":3}}
 * }</pre>
 *
 * <p>Unknown fields, types and versions are ignored, so that later releases can add new ones. A message without {@code
 * claims} describes an unrestricted member.
 *
 * <p>All incoming data is untrusted. This package validates its size, nesting depth, element
 * counts, syntax and value ranges. The receiver validates the document in {@code text}. The package is
 * stateless and performs no I/O.
 */
@NullMarked
package io.scrimplb.membership.wire;

import org.jspecify.annotations.NullMarked;

/**
 * Verifies that a client knows a password without storing that password: SCRAM keys, and the server side of RFC 5802
 * and RFC 7677. Imports {@code auth.attempts}, {@code auth.keys} and {@code auth.prep}.
 */
@NullMarked
package org.trestle.auth.scram;

import org.jspecify.annotations.NullMarked;

/**
 * Authenticates clients (RFC 6120 section 6): offers mechanisms, runs their exchanges, and determines the failure
 * conditions. Imports {@code auth.accounts}, {@code auth.attempts}, {@code auth.cert}, {@code auth.scram},
 * {@code auth.fast}, {@code auth.keys} and {@code auth.prep}. Independent of streams and network channels.
 */
@NullMarked
package org.trestle.auth.sasl;

import org.jspecify.annotations.NullMarked;

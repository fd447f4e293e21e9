/**
 * Maps a client certificate to accounts: checks that it chains to a CA that the operator trusts, and extracts its JIDs.
 * Imports {@code auth.prep}.
 */
@NullMarked
package org.trestle.auth.cert;

import org.jspecify.annotations.NullMarked;

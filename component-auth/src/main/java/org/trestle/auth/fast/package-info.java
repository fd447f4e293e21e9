/**
 * Issues, stores and verifies the tokens of FAST (XEP-0484). Imports {@code auth.scram} and {@code auth.keys}.
 */
@NullMarked
package org.trestle.auth.fast;

import org.jspecify.annotations.NullMarked;

/**
 * Manages accounts in the replicated table {@code users}: their names, their SCRAM keys (never passwords) and their
 * administrator flags. Imports {@code auth.scram}, {@code auth.prep} and {@code cluster.api}.
 */
@NullMarked
package org.trestle.auth.accounts;

import org.jspecify.annotations.NullMarked;

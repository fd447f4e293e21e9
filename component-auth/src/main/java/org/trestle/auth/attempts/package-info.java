/**
 * Limits password guessing by counting failed logins per address and per account, separately on each node. Also defines
 * all reasons for refusing a login.
 */
@NullMarked
package org.trestle.auth.attempts;

import org.jspecify.annotations.NullMarked;

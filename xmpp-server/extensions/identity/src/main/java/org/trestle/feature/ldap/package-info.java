/**
 * Accounts from LDAP directories: logins, the periodic synchronization of accounts, rosters and vCards, and the commands,
 * alarms and checks for them.
 */
@NullMarked
package org.trestle.feature.ldap;

import org.jspecify.annotations.NullMarked;

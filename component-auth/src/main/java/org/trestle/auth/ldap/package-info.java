/**
 * The LDAP client: the settings of a directory, and the searches and binds for OpenLDAP and Active Directory. Its
 * operations block. Imports {@code auth.accounts} and {@code auth.prep}.
 */
@NullMarked
package org.trestle.auth.ldap;

import org.jspecify.annotations.NullMarked;

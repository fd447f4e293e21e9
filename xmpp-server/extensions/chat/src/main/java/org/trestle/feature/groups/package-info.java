/** Groups of accounts, from operators or from LDAP, and the shared rosters and room affiliations that follow from them. */
@NullMarked
package org.trestle.feature.groups;

import org.jspecify.annotations.NullMarked;

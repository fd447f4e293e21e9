/** Tests of the sources of accounts: directories, single sign-on and invitations. */
@NullMarked
package org.trestle.deploy.accounts;

import org.jspecify.annotations.NullMarked;

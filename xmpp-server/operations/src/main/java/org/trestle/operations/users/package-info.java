/** The commands that search the XMPP users, and that disable, enable and disconnect them. */
@NullMarked
package org.trestle.operations.users;

import org.jspecify.annotations.NullMarked;

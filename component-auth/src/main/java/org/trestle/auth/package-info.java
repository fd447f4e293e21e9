/** Authentication: call bridge secrets, accounts and SASL. Independent of XMPP streams. */
@NullMarked
package org.trestle.auth;

import org.jspecify.annotations.NullMarked;

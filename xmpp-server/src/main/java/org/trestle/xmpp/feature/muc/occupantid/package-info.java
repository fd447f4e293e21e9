/** XEP-0421: ids by which occupants are known whatever their names. Rooms put them into every stanza, so this imports nothing of rooms. */
@NullMarked
package org.trestle.xmpp.feature.muc.occupantid;

import org.jspecify.annotations.NullMarked;

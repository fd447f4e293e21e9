/** MUC Avatars (XEP-0486): decides what the vCard of a room is, and who sets it. Imports `feature.muc` and below. */
@NullMarked
package org.trestle.xmpp.feature.muc.vcard;

import org.jspecify.annotations.NullMarked;

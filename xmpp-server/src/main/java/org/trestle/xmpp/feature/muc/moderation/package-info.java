/** Moderated Message Retraction (XEP-0425): decides who takes back the messages of others. Imports `feature.muc` and below. */
@NullMarked
package org.trestle.xmpp.feature.muc.moderation;

import org.jspecify.annotations.NullMarked;

/** The vCards of accounts (XEP-0054, XEP-0292), and their conversion to and from PEP avatars (XEP-0398). */
@NullMarked
package org.trestle.feature.pubsub.vcard;

import org.jspecify.annotations.NullMarked;

/** Stores nodes, items, vCards and private XML in the keyed records of their account. */
@NullMarked
package org.trestle.xmpp.feature.pubsub.store;

import org.jspecify.annotations.NullMarked;

/** Publish-subscribe (XEP-0060) for accounts (PEP, XEP-0163) and as a service, and the protocols whose data is kept in PEP nodes. */
@NullMarked
package org.trestle.feature.pubsub;

import org.jspecify.annotations.NullMarked;

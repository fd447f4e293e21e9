/** Handles the requests of XEP-0060, for PEP and for the publish-subscribe service. */
@NullMarked
package org.trestle.feature.pubsub.protocol;

import org.jspecify.annotations.NullMarked;

/** Outbound links. One node owns the link of each pair of domains, which keeps stanzas in order. The other nodes forward their stanzas to it, and its standby holds a replica of its queue. */
@NullMarked
package org.trestle.feature.federation.link;

import org.jspecify.annotations.NullMarked;

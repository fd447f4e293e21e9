/** The connections of the packaged call bridge to the nodes (XEP-0114), with failover to a standby connection. */
@NullMarked
package org.trestle.bridge.link;

import org.jspecify.annotations.NullMarked;

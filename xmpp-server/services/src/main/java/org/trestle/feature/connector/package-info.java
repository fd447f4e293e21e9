/** What the cluster offers to connectors: their configuration, and the current list of nodes. */
@NullMarked
package org.trestle.feature.connector;

import org.jspecify.annotations.NullMarked;

/** The connections that a node opens to the edges: one control link for each edge, and one data connection for each client. */
@NullMarked
package org.trestle.feature.edge.link;

import org.jspecify.annotations.NullMarked;

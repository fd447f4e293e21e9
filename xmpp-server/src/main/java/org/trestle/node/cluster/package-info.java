/**
 * The operator's view of the cluster: the {@code xmpp cluster} commands, and the log messages when this node starts or
 * stops serving. Imports the cluster's API. Of the node's services, it knows only that they can be disabled.
 */
@NullMarked
package org.trestle.node.cluster;

import org.jspecify.annotations.NullMarked;

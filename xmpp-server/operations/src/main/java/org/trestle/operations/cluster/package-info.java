/**
 * The operator's view of the cluster: the {@code xmpp cluster} commands, and the log messages when this node starts or
 * stops accepting logins. The package depends on the cluster's API. Its only link to the node's services is an
 * interface for enabling and disabling XMPP.
 */
@NullMarked
package org.trestle.operations.cluster;

import org.jspecify.annotations.NullMarked;

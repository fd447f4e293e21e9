/**
 * Node identity within a cluster: the cluster's certificate authority, each node's key and certificate on disk, and the
 * invitations and trust bundles with which nodes join. This package defines which certificates are valid and how keys
 * are stored. It imports {@code api} and {@code transport}.
 */
@NullMarked
package org.trestle.cluster.pki;

import org.jspecify.annotations.NullMarked;

/**
 * Cluster membership changes: how a node is invited, joins, leaves and is removed, and how it recovers from a crash
 * during any of these. This package decides which changes are refused and with which message; it does not replicate
 * data itself. It imports {@code api}, {@code log}, {@code transport}, {@code time}, {@code pki} and {@code state}.
 */
@NullMarked
package org.trestle.cluster.membership;

import org.jspecify.annotations.NullMarked;

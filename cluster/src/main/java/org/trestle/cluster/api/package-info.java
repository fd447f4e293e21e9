/**
 * The cluster's interface to the rest of the product: replicated tables, the session directory, membership, the node
 * bus and status. Contains values and interfaces, plus helpers for encoding rows and describing failures. Imports no
 * other Trestle package.
 */
@NullMarked
package org.trestle.cluster.api;

import org.jspecify.annotations.NullMarked;

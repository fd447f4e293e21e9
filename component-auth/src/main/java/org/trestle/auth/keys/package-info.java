/**
 * Creates the cluster's random key and derives values from it that are the same on every node, such as fingerprints and
 * decoys. Imports {@code cluster.api}.
 */
@NullMarked
package org.trestle.auth.keys;

import org.jspecify.annotations.NullMarked;

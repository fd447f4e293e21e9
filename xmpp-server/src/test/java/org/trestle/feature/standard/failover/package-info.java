/** Tests of delivery with all standard features, while sessions move and nodes fail. */
@NullMarked
package org.trestle.feature.standard.failover;

import org.jspecify.annotations.NullMarked;

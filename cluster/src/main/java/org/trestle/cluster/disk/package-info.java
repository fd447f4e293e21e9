/** Detects a disk that makes no progress. */
@NullMarked
package org.trestle.cluster.disk;

import org.jspecify.annotations.NullMarked;

/**
 * Keeps a member from serving after another site has taken over, or may have done so. The takeover itself is a
 * procedure in {@code membership}, which uses this package.
 */
@NullMarked
package org.trestle.cluster.takeover;

import org.jspecify.annotations.NullMarked;

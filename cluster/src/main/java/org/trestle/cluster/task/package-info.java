/** Mechanisms for changing the replicated state from any node: background tasks and conditional commits. */
@NullMarked
package org.trestle.cluster.task;

import org.jspecify.annotations.NullMarked;

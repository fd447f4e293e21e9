/** Finds, configures and supervises the call bridge's private Janus process. */
@NullMarked
package org.trestle.node.bridge.janus.process;

import org.jspecify.annotations.NullMarked;

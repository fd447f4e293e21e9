/** Tests of the limits that protect a node and its users from abusive peers. */
@NullMarked
package org.trestle.deploy.hostile;

import org.jspecify.annotations.NullMarked;

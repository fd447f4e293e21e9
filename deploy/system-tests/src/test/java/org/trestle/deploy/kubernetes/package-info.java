/** Tests of the Helm chart and the image. */
@NullMarked
package org.trestle.deploy.kubernetes;

import org.jspecify.annotations.NullMarked;

/** Tests of issuing and renewing certificates, and of rotating the cluster's CA. */
@NullMarked
package org.trestle.deploy.certificates;

import org.jspecify.annotations.NullMarked;

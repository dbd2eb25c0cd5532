# Health checks for Argo CD, as a patch of its ConfigMap:
#   kubectl patch configmap argocd-cm --namespace argocd --patch-file config/argocd/health.yaml
# The keys name each kind, because the key of a ConfigMap cannot hold a wildcard.
data:
  resource.customizations.health.kick.dev_KickPolicy: &health |
    local status, conditions = obj.status or {}, {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local ready, stalled = conditions.Ready, conditions.Stalled
    if ready == nil or (ready.observedGeneration or 0) < (obj.metadata.generation or 0) then
      return {status = "Progressing", message = "KICK has not seen this version yet"}
    end
    if stalled ~= nil and stalled.status == "True" then
      return {status = "Degraded", message = stalled.message}
    end
    -- A suspended policy is Ready. Any other health would hold up the sync that suspends it.
    if ready.status == "True" then
      return {status = "Healthy", message = ready.message}
    end
    if status.phase == "Failed" then
      return {status = "Degraded", message = ready.message}
    end
    if status.gate ~= nil then
      return {status = "Suspended", message = ready.message}
    end
    return {status = "Progressing", message = ready.message}
  resource.customizations.health.kick.dev_ClusterKickPolicy: *health
  resource.customizations.health.kick.dev_KickRequest: *health

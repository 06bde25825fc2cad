# shellcheck shell=bash
# Updates the one comment that belongs to this workflow.
marker="<!-- $GITHUB_WORKFLOW -->"
if [ "$OUTCOME" != success ]; then
  text="The preview could not be updated: $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID"
elif [ "$ACTION" = closed ]; then
  text="The preview was removed."
else
  text=$(jq -r --arg name "pr-$NUMBER" '.[] | select(.Name == $name)
    | "Preview of \(.Commit | split(" ")[0]): \(.URLs | join(" "))\n\nIt expires on \(.ExpiresAt[:10]) unless you push again."' "$RUNNER_TEMP/previews.json")
fi
issues=repos/$GITHUB_REPOSITORY/issues
id=$(gh api --paginate "$issues/$NUMBER/comments" |
  jq -rs --arg marker "$marker" 'add | map(select(.user.type == "Bot" and (.body | startswith($marker))))[0].id // ""')
if [ -n "$id" ]; then
  gh api --silent --method PATCH "$issues/comments/$id" --raw-field body="$marker"$'\n'"$text"
elif [ "$ACTION" != closed ]; then
  gh api --silent "$issues/$NUMBER/comments" --raw-field body="$marker"$'\n'"$text"
fi

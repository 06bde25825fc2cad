using Actors.Contracts.Text;

namespace Actors.Deploy.Ci;

/// <summary>A workflow of GitHub Actions that runs <c>pbm up</c> after each push. It contains no secret, and needs none.</summary>
/// <param name="Name">Of the workflow and its file.</param>
/// <param name="Settings">Environment variables that lead to the region, among them <c>NOMAD_ADDR</c>, which is the audience of the token.</param>
/// <param name="Arguments">Those of <c>pbm up</c>.</param>
public sealed record GitHubWorkflow(string Name, string Branch, IReadOnlyDictionary<string, string> Settings, IReadOnlyList<string> Arguments)
{
    /// <summary>The variable of the repository that has the address of <c>pbm-linux-x64.tar.gz</c>.</summary>
    public const string DownloadVariable = "PBM_URL";

    private const string UnlessClosed = "if: env.ACTION != 'closed'";

    /// <summary>That address if the variable is not set, or null.</summary>
    public string? Download { get; init; }

    /// <summary>The certificates of the region's CA as PEM, or "".</summary>
    public string Authority { get; init; } = "";

    public BuildTools Tools { get; init; } = new();

    /// <summary>Relative to the root of the repository.</summary>
    public string Path => $".github/workflows/{Name}.yml";

    /// <summary>The start of the job IDs of previews, or null if the workflow deploys the branch.</summary>
    public string? PreviewPrefix { get; init; }

    /// <exception cref="DeployException">A setting or an argument cannot be written as text.</exception>
    public string Write() => (PreviewPrefix is null ? ForBranch : ForPullRequests).ReplaceLineEndings("\n");

    private string ForBranch => $$$"""
        # Deploys each push. The region trusts the token that GitHub signs for this run, so no secret is stored.
        name: {{{Name}}}

        on:
          push:
            branches: [{{{Quote(Branch)}}}]
          workflow_dispatch:

        permissions:
          contents: read
          id-token: write

        concurrency: {{{Name}}}

        defaults:
          run:
            shell: bash

        jobs:
          deploy:
            # The runner must reach NOMAD_ADDR. For a region in a private network, use a self-hosted runner.
            runs-on: ubuntu-latest
            timeout-minutes: 45
            steps:
              - uses: actions/checkout@v5
                with:
                  persist-credentials: false{{{Indent(SetupSteps(), 6)}}}
        {{{SignInSteps}}}
                  pbm up -yes {{{string.Join(' ', Arguments.Select(Word))}}}

        """;

    // A closed pull request needs no checkout, because its branch may be gone.
    private string ForPullRequests => $$$"""
        # Deploys a preview of each pull request, and removes it when the pull request closes. No secret is stored.
        name: {{{Name}}}

        on:
          pull_request:
            types: [opened, reopened, synchronize, closed]

        permissions:
          contents: read
          id-token: write
          pull-requests: write

        concurrency: {{{Name}}}-${{ github.event.number }}

        defaults:
          run:
            shell: bash

        env:
          NUMBER: ${{ github.event.number }}
          ACTION: ${{ github.event.action }}

        jobs:
          preview:
            if: github.event.pull_request.head.repo.full_name == github.repository && github.event.pull_request.user.login != 'dependabot[bot]'
            # The runner must reach NOMAD_ADDR. For a region in a private network, use a self-hosted runner.
            runs-on: ubuntu-latest
            timeout-minutes: 45
            steps:
              - uses: actions/checkout@v5
                {{{UnlessClosed}}}
                with:
                  ref: ${{ github.event.pull_request.head.sha }}
                  persist-credentials: false{{{Indent(SetupSteps().SelectMany(SkipWhenClosed), 6)}}}
        {{{SignInSteps}}}
                  if [ "$ACTION" = closed ]; then
                    cd "$RUNNER_TEMP"
                    pbm remove -yes "{{{PreviewPrefix}}}pr-$NUMBER"
                  else
                    pbm up -yes "-env=preview/pr-$NUMBER" {{{string.Join(' ', Arguments.Select(Word))}}}
                    pbm operator api "/v1/previews?namespace=$NOMAD_NAMESPACE" > "$RUNNER_TEMP/previews.json"
                  fi
              - name: Comment
                if: ${{ !cancelled() }}
                env:
                  GH_TOKEN: ${{ github.token }}
                  OUTCOME: ${{ job.status }}
                run: |{{{Indent(ReadCommentScript(), 10)}}}

        """;

    private string SignInSteps => $$$"""
              - name: Install pbm
                env:
                  PBM_URL: ${{ vars.{{{DownloadVariable}}}{{{(Download is null ? "" : $" || {Quote(Download)}")}}} }}
                run: |
                  curl --fail --silent --show-error --location "${PBM_URL:?Set this variable of the repository to the address of pbm-linux-x64.tar.gz}" | tar -xz -C "$RUNNER_TEMP"
                  echo "$RUNNER_TEMP/pbm-linux-x64" >> "$GITHUB_PATH"
              - name: Sign in and deploy
                env:{{{string.Concat(Settings.Select(setting => $"\n          {setting.Key}: {Quote(setting.Value)}"))}}}{{{AuthoritySettings}}}
                run: |{{{(Authority.Length == 0 ? "" : "\n          echo \"$REGION_CA\" > \"$NOMAD_CACERT\"")}}}
                  jwt=$(curl --fail --silent --show-error --get --data-urlencode "audience=$NOMAD_ADDR" --header @- "$ACTIONS_ID_TOKEN_REQUEST_URL" <<< "Authorization: Bearer $ACTIONS_ID_TOKEN_REQUEST_TOKEN" | jq -r .value)
                  NOMAD_TOKEN=$(NOMAD_LOGIN_TOKEN=$jwt pbm login -method {{{GitHubAccess.Method}}} -json | jq -r .SecretID)
                  export NOMAD_TOKEN
        """;

    private string AuthoritySettings => Authority.Length == 0 ? "" :
        "\n          NOMAD_CACERT: ${{ runner.temp }}/region-ca.pem\n          REGION_CA: |" + string.Concat(Authority.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(line => "\n            " + line));

    private static string Indent(IEnumerable<string> lines, int depth) => string.Concat(lines.Select(line => $"\n{new string(' ', depth)}{line}"));

    private static string[] SkipWhenClosed(string line) => line.StartsWith('-') ? [line, $"  {UnlessClosed}"] : [line];

    private static IEnumerable<string> ReadCommentScript()
    {
        using var script = new StreamReader(typeof(GitHubWorkflow).Assembly.GetManifestResourceStream("comment-preview.sh")!);
        return script.ReadToEnd().TrimEnd().Split('\n').SkipWhile(line => line.StartsWith('#'));
    }

    private List<string> SetupSteps()
    {
        List<string> lines = Tools.NeedsDotnet ? ["- uses: actions/setup-dotnet@v5", "  with:", "    dotnet-version: 10.0.x"] : [];
        if (Tools.PackageManagers.Count == 0)
            return lines;

        // Its cache would call a package manager that is not installed yet.
        var version = Tools.NodeVersionFile is { } file ? $"node-version-file: {Quote(file)}" : "node-version: lts/*";
        lines.AddRange(["- uses: actions/setup-node@v5", "  with:", $"    {version}", "    package-manager-cache: false"]);

        // Corepack installs the version of pnpm or Yarn that a project names.
        if (Tools.PackageManagers.Any(name => name is "pnpm" or "yarn"))
            lines.Add("- run: npm install --global --force corepack && corepack enable");
        if (Tools.PackageManagers.Contains("bun"))
            lines.Add("- run: npm install --global bun");
        return lines;
    }

    private static string Quote(string text) => $"'{Literal(text).Replace("'", "''", StringComparison.Ordinal)}'";

    private static string Word(string text) => ShellWord.Quote(Literal(text));

    // GitHub evaluates expressions before the shell sees any quotes, and YAML ends a value at a line break.
    private static string Literal(string text) => text.Contains("${{", StringComparison.Ordinal) || text.Any(IsBreak)
        ? throw new DeployException($"A workflow cannot contain {ShellWord.Quote(text)}: it has a control character or ${{{{. Nothing was changed. Choose another name.")
        : text;

    private static bool IsBreak(char character) => char.IsControl(character) || character is '\u2028' or '\u2029';
}

#!/usr/bin/env pwsh
<#
.SYNOPSIS
Builds, tests and packs Actors. Each target prints the command that it runs, which also works without PowerShell.

.EXAMPLE
./build.ps1 -Target test

.EXAMPLE
./build.ps1 -Target publish -Runtime linux-arm64
#>
[CmdletBinding()]
param(
    [ValidateSet('restore', 'build', 'test', 'pack', 'publish', 'deb', 'image', 'quickstart')]
    [string] $Target = 'build',

    [ValidateSet('Debug', 'Release')]
    [string] $Configuration = 'Release',

    # Where pack, publish, deb and image leave what they make.
    [string] $Output = 'artifacts',

    # The machine that publish builds for, by .NET's runtime identifier.
    [string] $Runtime = 'linux-x64'
)

$ErrorActionPreference = 'Stop'
$root = $PSScriptRoot
$solution = "$root/Actors.sln"
$cli = "$root/src/Actors.Cli"

function Invoke-Step([string] $Program, [string[]] $Arguments) {
    [Console]::Out.WriteLine("==> $Program $($Arguments -join ' ')")
    & $Program @Arguments
    if ($LASTEXITCODE -ne 0) { throw "$Program $($Arguments[0]) ended with $LASTEXITCODE" }
}

switch ($Target) {
    'restore' { Invoke-Step 'dotnet' @('restore', $solution) }
    'build' { Invoke-Step 'dotnet' @('build', $solution, '-c', $Configuration) }
    'test' { Invoke-Step 'dotnet' @('test', $solution, '-c', $Configuration, '-p:RunAnalyzers=false') }
    'pack' {
        $version = @(dotnet msbuild "$root/src/Actors.Agent" '-t:NumberBuild' '-getProperty:InformationalVersion')[-1]
        if ($LASTEXITCODE -ne 0) { throw "Cannot read the version: $version" }
        Invoke-Step 'dotnet' @('pack', $solution, '-c', $Configuration, '-o', "$Output/packages", "-p:PackageVersion=$version")
    }
    'publish' { Invoke-Step 'dotnet' @('publish', $cli, '-c', $Configuration, '-r', $Runtime, '--self-contained', 'false', '-p:PublishReadyToRun=true', '-o', "$Output/pbm-$Runtime") }
    'deb' { Invoke-Step 'bash' @("$root/src/packaging/build", 'deb', $Output) }
    'image' { Invoke-Step 'bash' @("$root/src/packaging/build", 'image', $Output) }
    'quickstart' { Invoke-Step 'dotnet' @('run', '-c', $Configuration, '-p:RunAnalyzers=false', '--project', $cli, '--', 'quickstart') }
}
